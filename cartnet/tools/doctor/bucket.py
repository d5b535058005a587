"""Checks the off-site backup. The check writes and deletes only a test object."""

import os
import time  # noqa: TID251 (commands use the real system)
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

from cartnet.config.configuration import Configuration
from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import (
    Bucket,
    BucketError,
    open_bucket,
    require_settings,
)
from cartnet.ops.backups.offsite.encryption import Cipher, UnreadableObject
from cartnet.ops.backups.offsite.listing import BucketReader, format_time
from cartnet.ops.errors import ToolError
from cartnet.server.last_upload import MISSED_UPLOAD, MISSED_UPLOAD_WARNING
from cartnet.tools.backup.own_shop import OwnShop, find_own_shop
from cartnet.tools.doctor.findings import Finding, Level, failed, ok, warning
from cartnet.tools.doctor.runner import in_reactor

PROBES: Final = "doctor"
"""The bucket's folder for test objects. Its name can never be a shop's id."""


def check_bucket(
    configuration: Configuration, reactor: Any = None
) -> Iterator[Finding]:
    """Test the bucket, and the newest backup in it.

    :param reactor: if given, a running shop is asked which backups are its own.
    """
    settings = configuration.offsite
    if settings is None:
        yield warning(
            "bucket",
            "There is no off-site backup, so the loss of this server could be the end"
            " of the shop. Set [backup] bucket.",
        )
        return
    if os.path.exists(configuration.data / MISSED_UPLOAD):
        yield warning("backup", MISSED_UPLOAD_WARNING)
    try:
        require_settings(settings)
        bucket = open_bucket(settings)
    except ToolError as error:
        yield failed("bucket", str(error))
        return
    yield (probed := _probe(bucket))
    if configuration.engine is None and _shares_disk(bucket, configuration.data):
        yield warning(
            "bucket",
            "The off-site backup's folder is on the same disk as the shop's data."
            " Mount a share there, or use an S3 bucket.",
        )
    assert settings.encryption_key is not None
    reader = BucketReader(bucket, Cipher(settings.encryption_key))
    own = None
    if reactor is not None:
        own = find_own_shop(
            configuration, lambda ask: in_reactor(reactor, ask(reactor))
        )
    try:
        if own is not None:
            own.require_chain(reader)
        yield _check_newest(reader, settings.hours, own)
    except UnreadableObject as error:
        yield failed("backup", f"The newest backup cannot be read. {error}")
    except BucketError as error:
        if probed.level is Level.OK:
            yield failed("backup", str(error))


def _probe(bucket: Bucket) -> Finding:
    """Write, read, list and delete a test object that has a new random name."""
    token = os.urandom(16).hex()  # noqa: TID251 (commands use the real system)
    name, data = f"{PROBES}/{token}", b"cartnet doctor wrote this. You can delete it.\n"
    step = "write"

    def is_listed() -> bool:
        return name in {each.name for each in bucket.objects(PROBES)}

    try:
        bucket.put(name, data)
        step = "read"
        if bucket.get(name) != data:
            raise BucketError("It came back changed, or not at all. Use another store.")
        step = "list"
        if not is_listed():
            raise BucketError("The listing omits it. Use another store.")
        step = "delete"
        bucket.delete([name])
        if is_listed():
            raise BucketError("It is still there. Allow the key to delete objects.")
    except BucketError as error:
        text = f"cartnet cannot {step} a test object. {error}"
        if step != "write" and not _delete(bucket, name):
            text += f" Delete {bucket.url}/{name} yourself."
        return failed("bucket", text)
    return ok("bucket", f"cartnet can write, read, list and delete in {bucket.url}.")


def _delete(bucket: Bucket, name: str) -> bool:
    with suppress(BucketError):
        bucket.delete([name])
        return True
    return False


def _shares_disk(bucket: Bucket, data: Path) -> bool:
    with suppress(OSError):
        if bucket.url.startswith("file://"):
            folder = Path(bucket.url.removeprefix("file://"))
            return folder.stat().st_dev == data.stat().st_dev
    return False


def _check_newest(reader: BucketReader, hours: int, own: OwnShop | None) -> Finding:
    """Check that the newest complete backup has all its objects, and decrypt two.

    :raises UnreadableObject: if its table of contents cannot be read.
    """
    shops = reader.shops()
    newest = sorted(_newest_chains(reader, [own.id] if own else shops))
    chains = reader.chains(newest[-1][1]) if newest else []
    if chains and chains[0].problem:
        raise chains[0].problem
    if not chains or chains[0].contents is None:
        whose = " of this shop" if own and shops else ""
        return warning(
            "backup",
            f"The bucket has no backup{whose} yet. The shop uploads one when it"
            " starts.",
        )
    chain, contents = chains[0], chains[0].contents
    # Only the shop can tell that the last rounds are missing, since they leave no gap.
    rounds = max(chain.rounds, own.rounds.get(chain.path, 0) if own else 0)
    listed = {each.name for each in reader.bucket.objects(chain.path)}
    try:
        for name in layout.chain_names(chain.path, contents.parts, rounds):
            if name not in listed:
                reader.read(name)  # It raises, unless the listing lags behind.
        if chain.rounds:
            reader.read_round(chain.path, chain.rounds)
    except UnreadableObject as error:
        return failed(
            "backup",
            f"The newest backup cannot be read to its end. {error} Restart the shop,"
            " which uploads a new one.",
        )
    text = (
        "The key decrypts the newest backup, whose last change is from"
        f" {format_time(chain.last_time)}."
    )
    if time.time() - contents.time > 2 * hours * 3600:
        advice = "The next backup is overdue. Start the shop, or look at its log."
        return warning("backup", f"{text} {advice}")
    if len(shops) > 1:
        text += f" The bucket has {len(shops)} shops: see cartnet backup --list."
    return ok("backup", text)


def _newest_chains(
    reader: BucketReader, shops: list[str]
) -> Iterator[tuple[float, str]]:
    """Yield the time and path of each shop's newest complete backup chain.

    This does not need the encryption key.
    """
    for shop in shops:
        for path in reversed(reader.chain_paths(shop)):
            base = reader.bucket.objects(f"{path}/base")
            stored = {each.name: each.stored_at for each in base}
            if (at := stored.get(layout.contents_name(path))) is not None:
                yield at, path
                break
