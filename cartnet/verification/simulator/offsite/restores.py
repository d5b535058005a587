"""Restores every backup chain that was ever complete, as ``cartnet restore`` does."""

from collections.abc import Mapping
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from cartnet.ops.backups.offsite.listing import BucketReader, StoredChain
from cartnet.ops.backups.offsite.replay import Replay
from cartnet.ops.errors import ToolError
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.workload.findings import Tally


def check_restores(
    reader: BucketReader,
    logs: Mapping[str, CommittedLog],
    pictures: Mapping[str, bytes],
    tally: Tally,
) -> None:
    """Restore each backup chain, and record its state digests in ``logs``.

    The digests are checked later, when the committed logs are replayed.

    :param pictures: the shop's pictures, by name.
    :raises GuaranteeViolation: a check failed.
    """
    for chain in reader.chains():
        if chain.contents is None:
            continue
        failure = None
        with (
            TemporaryDirectory(prefix="cartnet-simulate-") as folder,
            Replay(reader, chain, Path(folder), lambda _: None) as replay,
        ):
            try:
                replay.load_base()
                bases = {name: one.index for name, one in replay.groups.items()}
                replay.apply_rounds(
                    None, partial(_on_round, chain, replay, logs, tally)
                )
            except ToolError as error:
                failure = error
            tally.require("U1 every complete chain replays", failure is None, failure)
            tally.reached["a chain went through an upgrade"] += any(
                logs[name].version(bases[name] + 1) < logs[name].version(one.index + 1)
                for name, one in replay.groups.items()
            )
            commands = b"".join(
                logs["it"].committed[index + 1][1]
                for index in range(replay.groups["it"].index)
            )
        for name in (each for each in pictures if each.encode() in commands):
            tally.require(
                "U3 a chain restores every picture that its inventory has mentioned",
                name in replay.outcome.pictures
                and reader.read(reader.cipher.picture_name(name)) == pictures[name],
                name,
            )


def _on_round(
    chain: StoredChain, replay: Replay, logs: Mapping[str, CommittedLog], tally: Tally
) -> None:
    for name, group in replay.groups.items():
        restored = logs[name].restored_digests.setdefault(group.index, {})
        if chain.path not in restored:
            restored[chain.path] = group.digest()
    query = "SELECT name FROM shards WHERE state IN ('open', 'closed')"
    shards = {name for (name,) in replay.groups["lb"]._cursor.execute(query).fetchall()}
    tally.require(
        "U2 S11 a chain has every shard that has opened and is not lost",
        shards <= replay.groups.keys(),
        chain.path,
        " lacks one of ",
        sorted(shards),
    )
