"""The ``[backup]`` section: scheduled backups in a folder, and off-site backups."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, Final

from cartnet.config.sections import Section
from cartnet.config.settings import (
    PATH,
    SECRET,
    TEXT,
    URL,
    Setting,
    integer,
    list_keys,
    mask_secret,
    parse_fields,
    parse_inherited,
)

VARIABLES: Final = {
    "access_key": "CARTNET_BACKUP_ACCESS_KEY",
    "secret_key": "CARTNET_BACKUP_SECRET_KEY",
    "encryption_key": "CARTNET_BACKUP_ENCRYPTION_KEY",
}
"""For each secret, the environment variable to read if the configuration omits it."""

BUCKET_URL: Final = r"s3://[A-Za-z0-9][\w.-]*(/\w[\w.-]*)*/?|file:///[^\x00-\x1f]+"

_HOURS: Final = integer(1, 8_760)


def _bucket(section: Section, key: str) -> str:
    problem = (
        "This is not the address of a bucket. Write it as s3://NAME/PREFIX, or as"
        " file:///PATH for a folder."
    )
    return section.matching(key, BUCKET_URL, problem).rstrip("/")


def _encryption_key(section: Section, key: str) -> bytes:
    problem = (
        "The key must have 64 hexadecimal digits. For a new bucket, generate one with"
        " openssl rand -hex 32."
    )
    return bytes.fromhex(section.matching(key, r"[0-9A-Fa-f]{64}", problem))


@dataclass(frozen=True)
class Backups:
    """The folder and interval of scheduled backups, and how many of them to keep.

    :ivar folder: the folder for scheduled backups, which get names such as
        ``cartnet-20261231-180000.backup``. Without it, none are made.
    :ivar hours: the hours between scheduled backups.
    :ivar keep: the number of good backups that are kept in ``folder``.
    """

    folder: Annotated[Path, PATH]
    hours: Annotated[int, _HOURS] = 24
    keep: Annotated[int, integer(1, 999)] = 7


@dataclass(frozen=True)
class Offsite:
    """The bucket and the timing of off-site backups.

    A secret is None if neither the file nor the environment has it, so that commands
    that do not use the bucket work without the server's environment.

    :ivar hours: the hours between uploads of the whole shop (bases), and also between
        scheduled backups.
    :ivar seconds: the seconds between uploads of new changes (rounds).
    :ivar days: the days for which the bucket keeps old backups, each of which is a
        chain of a base and its rounds.
    :ivar bucket: the address of the off-site backup: ``s3://NAME`` or
        ``s3://NAME/PREFIX``. ``file:///PATH`` writes to an existing folder instead,
        such as a mounted share, and needs only ``encryption_key``.
    :ivar endpoint: the provider's URL for S3, without the bucket's name.
    :ivar region: the bucket's region, if the provider names one.
    :ivar access_key: the id of the provider's key for the bucket.
    :ivar secret_key: the secret that belongs to ``access_key``.
    :ivar encryption_key: 64 hexadecimal digits, from ``cartnet init`` or
        ``openssl rand -hex 32``. Keep a copy off the server, because nothing in the
        bucket can be restored without it.
    """

    bucket: Annotated[str, Setting(_bucket)]
    endpoint: Annotated[str | None, URL] = None
    region: Annotated[str, TEXT] = "auto"
    access_key: Annotated[str | None, SECRET] = field(default=None, repr=False)
    secret_key: Annotated[str | None, SECRET] = field(default=None, repr=False)
    encryption_key: Annotated[bytes | None, Setting(_encryption_key, mask_secret)] = (
        field(default=None, repr=False)
    )
    hours: Annotated[int, _HOURS] = 24
    seconds: Annotated[int, integer(1, 3_600)] = 5
    days: Annotated[int, integer(1, 3_650)] = 7


BACKUP_KEYS: Final = tuple(
    dict.fromkeys(list_keys(Backups, "backup") + list_keys(Offsite, "backup"))
)


def parse_backups(section: Section) -> Backups | None:
    """Return the settings of scheduled backups, or None if there is no ``folder``."""
    fields = parse_fields(Backups, section)
    return Backups(**fields) if "folder" in fields else None


def parse_offsite(section: Section, variables: Mapping[str, str]) -> Offsite | None:
    """Return the settings of off-site backups, or None if there is no ``bucket``."""
    fields = parse_fields(Offsite, section)
    if "bucket" not in fields:
        if section.has("endpoint"):
            section.warn("endpoint", "Nothing is uploaded until you also set bucket.")
        return None
    return Offsite(**parse_inherited(Offsite, section, VARIABLES, variables), **fields)
