"""The off-site backup under faults (U1 to U5)."""

from dataclasses import replace
from pathlib import Path
from random import Random

from cartnet.ops.backups.offsite.bucket import FolderBucket
from cartnet.tools.backup.offsite import download
from cartnet.tools.backup.restore import restore
from cartnet.verification.offline import check
from cartnet.verification.simulator.offsite.options import OffsiteOptions
from cartnet.verification.simulator.options import draw
from cartnet.verification.simulator.run import Simulation
from cartnet.verification.simulator.world import EPOCH
from tests.simulator.mutants.shard_scripts import take_names_of_lost_shard
from tests.simulator.profiles import DEFAULTS, scripted

BUSY = OffsiteOptions(
    chain_seconds=3,
    kept_seconds=2,
    round_bytes=2_000,
    part_bytes=3_000,
    faults=("unreliable bucket", "killed uploader"),
)


def test_some_seeds_have_a_backup() -> None:
    assert 40 < sum(draw(seed).offsite is not None for seed in range(200)) < 80


def test_shard_is_lost_and_returns() -> None:
    sizes = {"lb": 3, "s1": 1, "s2": 1, "it": 1}
    profile = scripted(take_names_of_lost_shard, sizes=sizes, offsite=OffsiteOptions())

    assert profile.run(1).error == ""


def test_bucket_restores_to_a_sound_shop_at_any_moment(tmp_path: Path) -> None:
    """The real restore gives files that pass ``cartnet check``, with S7 to S9."""
    options = replace(
        DEFAULTS,
        sizes={"lb": 1, "s1": 1, "s2": 1, "it": 3},
        target="it",
        faults=("crash leader",),
        pause_seconds=2.0,
        log_kept=5,
        stock=1_000,
        offsite=BUSY,
    )
    run = Simulation(1, options)
    assert run.run(0.1).error == ""
    changes = run.backup.bucket.changes
    first = next(n for n, (name, _) in enumerate(changes) if name.endswith("contents"))
    last = len(changes) - 1
    moments = {last, *Random(1).sample(range(first, last), 4)}
    (tmp_path / "bucket").mkdir()
    bucket = FolderBucket(tmp_path / "bucket")
    settings = replace(BUSY.settings, bucket=bucket.url)

    for moment, (name, data) in enumerate(changes):
        if data is None:
            bucket.delete([name])
        else:
            bucket.put(name, data)
        if moment not in moments:
            continue
        folder = tmp_path / str(moment)
        shop = replace(run.cluster.configuration, data=folder, offsite=settings)
        with download(shop, bucket.url, None, print, tmp_path) as found:
            restore(shop, found.file, print, Random(moment).randbytes, EPOCH + 3_600)
        report = check.run(shop, print)

        assert found.outcome.pictures
        assert not found.outcome.lost_pictures
        for guarantee in ("files", "S4", "S6", "S7", "S8", "S9"):
            assert report[guarantee].summary, guarantee
            assert not report[guarantee].problems, moment
