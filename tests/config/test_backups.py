"""Tests of the ``[backup]`` section."""

import pytest

from cartnet.config.configuration import parse
from cartnet.config.printer import to_ini
from cartnet.config.sections import ConfigurationError
from tests.config.samples import GROUPS

SECTION = f"{GROUPS}[backup]\n"
KEY = "ab" * 32
VARIABLES = {"CARTNET_BACKUP_SECRET_KEY": "abab", "CARTNET_BACKUP_ENCRYPTION_KEY": KEY}


def test_a_folder_alone_is_printed_without_the_keys_of_a_bucket():
    configuration = parse(f"{SECTION}folder = daily\n", "x.ini", VARIABLES)

    assert configuration.offsite is None
    assert to_ini(configuration).endswith("folder = daily\nhours = 24\nkeep = 7\n")


def test_a_bucket_needs_no_folder_and_its_secrets_are_never_printed():
    text = f"{SECTION}bucket = s3://name/a/b/\nsecret_key = ababc\nhours = 6\n"

    configuration = parse(text, "x.ini", VARIABLES)

    offsite = configuration.offsite
    assert configuration.backups is None
    assert (offsite.bucket, offsite.hours, offsite.seconds) == ("s3://name/a/b", 6, 5)
    assert (offsite.secret_key, offsite.encryption_key) == ("ababc", b"\xab" * 32)
    assert "abab" not in to_ini(configuration) + repr(configuration)


def test_an_endpoint_without_a_bucket_causes_a_warning():
    configuration = parse(f"{SECTION}endpoint = https://s3.example\n", "x.ini")

    assert "until you also set bucket" in configuration.warnings[0]


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("bucket = name", "Write it as s3://NAME/PREFIX"),
        ("bucket = https://s3.example/name", "Write it as s3://NAME/PREFIX"),
        ("bucket = s3://key:abab@name", "Write it as s3://NAME/PREFIX"),
        ("bucket = s3://name/../other", "Write it as s3://NAME/PREFIX"),
        ("bucket = file://relative", "file:///PATH"),
        (f"encryption_key = {KEY[:-1]}", "64 hexadecimal digits"),
        (f"encrytion_key = {KEY}", "did you mean encryption_key"),
        ("endpoint = s3.example", "expected https://"),
        ("server = mail.example", "Is the line [mail] missing?"),
        ("seconds = 0", "from 1 to 3600"),
    ],
)
def test_mistakes_are_named_without_the_secret(line, expected):
    with pytest.raises(ConfigurationError) as caught:
        parse(f"{SECTION}{line}\n", "x.ini")

    assert expected in str(caught.value)
    assert "abab" not in str(caught.value)
