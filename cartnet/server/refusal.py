"""Stores why a shop has refused to open, so that a silent bucket cannot open it."""

from contextlib import suppress
from pathlib import Path

import msgspec

from cartnet.ops.backups.offsite.end_lookup import BucketState
from cartnet.server.marker_files import REFUSAL, write_durably


class Refusal(msgspec.Struct, frozen=True):
    """The bucket's answer that has kept a shop closed.

    :ivar shop: the inventory's id. A restore changes it, which ends the refusal.
    :ivar message: the reason and the remedies, for the operator.
    :ivar compared: names the chain and the logs in which no sign of a second server was
        found, so that repeated starts need not download the backup again.
    """

    shop: str
    bucket: BucketState
    message: str
    compared: str = ""


def read_refusal(data: Path, shop: str | None) -> Refusal | None:
    """Return the refusal in a data folder, if it is about this shop."""
    try:
        refusal = msgspec.json.decode((data / REFUSAL).read_bytes(), type=Refusal)
    except OSError, msgspec.DecodeError:
        return None
    return refusal if refusal.shop == shop else None


def save_refusal(data: Path, refusal: Refusal) -> None:
    if refusal != read_refusal(data, refusal.shop):
        with suppress(OSError):  # A full disk must not hide the reason.
            write_durably(data / REFUSAL, msgspec.json.encode(refusal))


def remove_refusal(data: Path) -> None:
    with suppress(OSError):
        (data / REFUSAL).unlink()
