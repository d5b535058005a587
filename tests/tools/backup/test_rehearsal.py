"""The mark of a rehearsal: who writes it, and how a data folder is judged."""

import os
import shutil
from contextlib import closing
from dataclasses import replace

import pytest

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.config.sections import ConfigurationError
from cartnet.ops.rehearsal import MARKER, with_rehearsal
from cartnet.replication.cluster.topology import group_of_addresses
from cartnet.tools.backup import backup
from cartnet.tools.backup.restore import restore
from cartnet.tools.doctor.command import guard_checks
from cartnet.tools.doctor.findings import ok
from cartnet.tools.doctor.runner import Check
from tests.replication.storage.doubles import sqlite
from tests.tools.backup.shops import NOW, elsewhere
from tests.tools.backup.small_disk import quiet
from tests.verification.offline.cluster_files import ClusterFiles, topology

pytestmark = pytest.mark.full


@pytest.fixture
def real(tmp_path):
    (tmp_path / "real").mkdir()
    ClusterFiles(tmp_path / "real").close()
    return Configuration(topology(), data=tmp_path / "real")


@pytest.fixture
def drill(real):
    return copy_of(real, "drill", as_rehearsal=True)[0]


def copy_of(source, name, groups=None, **options):
    """Back a shop up, and restore it into a folder; also return the report."""
    file = source.data.with_name(f"{name}-of-{source.data.name}-{len(options)}.backup")
    backup.run(source, file, quiet, quiet, credentials=True, files=True)
    target = Configuration(groups or elsewhere(), data=source.data.with_name(name))
    report = restore(target, file, quiet, os.urandom, NOW, **options)
    return with_rehearsal(target), report


def group_row(file, columns):
    with closing(sqlite.connect(file)) as connection:
        return connection.execute(f"SELECT {columns} FROM machine").fetchone()


def damage(configuration):
    for file in configuration.data.glob("*.db"):
        file.write_bytes(b"damaged" * 1000)


def doctor_sends(configuration):
    sent = ok("mail", "It was sent.")
    check, _ = guard_checks([Check("mail", lambda: [sent])], configuration)
    return sent in check.run()


def test_a_plain_restore_names_the_flag_and_its_predecessor(real):
    copy, report = copy_of(real, "copy")
    assert "--rehearsal" in report
    assert (copy.rehearsal, copy.secrets) == (None, real.secrets)
    (old_id,) = group_row(real.data / "it0.db", "group_id")
    assert group_row(copy.data / "it0.db", "predecessor, restored_at") == (old_id, NOW)


def test_the_mark_survives_a_backup_and_reaches_new_shards(drill):
    added = group_of_addresses("s3", "shard", ("127.0.0.1:1",))
    copy, report = copy_of(drill, "copy", elsewhere().with_group(added))
    assert "was made from a rehearsal" in report
    rows = [group_row(f, "rehearsal, minimum_version") for f in copy.data.glob("*.db")]
    assert rows == 5 * [(drill.rehearsal, versions.OLDEST_SERVED)]


def test_no_two_copies_share_a_secret(real, drill):
    second, _ = copy_of(drill, "second", as_rehearsal=True)
    copies = [replace(each, other_secret=b"next") for each in (real, drill, second)]
    assert len({secret for each in copies for secret in each.secrets}) == 6


def test_the_databases_decide_before_the_marker(real, drill):
    shutil.move(drill.data / MARKER, real.data)
    assert with_rehearsal(real).rehearsal is None
    assert with_rehearsal(drill).rehearsal == drill.rehearsal
    empty = replace(real, data=real.data / "empty")
    assert with_rehearsal(empty, drill.data / "s1r0.db").rehearsal == drill.rehearsal


def test_the_marker_decides_for_damaged_files_and_added_shards(real, drill):
    damage(drill)
    shutil.copy(real.data / "s1r0.db", drill.data / "s3r0.db")
    assert with_rehearsal(drill).rehearsal == drill.rehearsal
    (drill.data / MARKER).write_bytes(b"")
    assert with_rehearsal(drill).rehearsal is not None


def test_a_plain_restore_deletes_an_old_marker(real, drill):
    for file in drill.data.glob("*.db"):
        file.unlink()
    copy_of(real, "drill")
    assert not (drill.data / MARKER).exists()


def test_mixed_files_are_refused(real, drill):
    shutil.copy(drill.data / "s1r0.db", real.data)
    with pytest.raises(ConfigurationError, match=r"s1r0\.db belongs to a rehearsal"):
        with_rehearsal(real)
    assert not doctor_sends(real)


def test_the_doctor_sends_only_for_a_real_or_new_shop(real, drill):
    assert doctor_sends(real)
    assert doctor_sends(replace(real, data=real.data / "new"))
    assert not doctor_sends(drill)
    assert not doctor_sends(replace(real, engine=f"postgresql:///x?host={real.data}"))
    damage(real)
    assert not doctor_sends(real)
