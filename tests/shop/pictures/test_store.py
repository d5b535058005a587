"""Replication, repair, the cache, and the pictures of earlier releases."""

import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from random import Random

import pytest

from cartnet.base.errors import ApiError
from cartnet.replication.cluster.membership_view import MembershipReport
from cartnet.shop.pictures.cache import DiskCache
from cartnet.shop.pictures.calls import NAMES_PER_CALL_MAX
from cartnet.shop.pictures.store import CHUNK_BYTES
from tests.shop.pictures.photos import name_of, result_of, small
from tests.shop.pictures.replicas import PictureGroup

pytestmark = pytest.mark.standard

ALL = ["it0", "it1", "it2"]
DATA = small(0).ljust(2 * CHUNK_BYTES, b"x")
NAME = name_of(DATA)


@pytest.fixture
def group(tmp_path: Path) -> Iterator[PictureGroup]:
    group = PictureGroup(tmp_path)
    yield group
    group.library.stop()


def served(group: PictureGroup, name: str) -> bytes | None:
    file = result_of(group.library.open(name))
    if file is None:
        return None
    with file:
        return file.read()


def test_upload_needs_exactly_a_majority(group: PictureGroup) -> None:
    group.faults = {"it0": "unavailable", "it1": "timeout"}
    with pytest.raises(ApiError, match="cannot be stored"):
        result_of(group.store.put(NAME, DATA))

    group.faults = {"it0": "hung"}
    result_of(group.store.put(NAME, DATA))

    assert group.holders(NAME) == ["it1", "it2"]
    assert result_of(group.store.get(NAME)) == DATA


def test_wrong_bytes_are_not_stored(group: PictureGroup) -> None:
    with pytest.raises(ApiError, match="does not match its hash"):
        result_of(group.store.put(NAME, DATA[:-1]))

    assert not [*group.folders["it0"].path.glob("*/*")]


def test_unknown_name(group: PictureGroup) -> None:
    """It costs one small call for each replica, and is not guessed in an outage."""
    assert served(group, NAME) is None
    assert group.calls == {"find_pictures": 3}

    group.faults = {"it0": "unavailable", "it1": "unavailable"}
    with pytest.raises(ApiError, match="failing"):
        served(group, NAME)

    group.folders["it2"].write(NAME, DATA)
    assert served(group, NAME) == DATA
    group.faults["it2"] = "unavailable"
    assert served(group, NAME) == DATA


def test_reader_skips_and_reports_damaged_copies(group: PictureGroup) -> None:
    result_of(group.store.put(NAME, DATA))
    group.folders["it0"].file(NAME).write_bytes(DATA[:-1] + b"y")
    group.folders["it1"].file(NAME).write_bytes(b"")

    assert served(group, NAME) == DATA

    assert not group.folders["it0"].find([NAME])
    group.start()
    group.run()
    assert group.holders(NAME) == ALL
    assert not [*group.folders["it0"].path.glob("*/*.damaged")]


def test_last_damaged_copy_is_kept_but_not_served(group: PictureGroup) -> None:
    folder = group.folders["it0"]
    folder.write(NAME, DATA)
    folder.file(NAME).write_bytes(DATA[1:])

    assert served(group, NAME) is None

    assert [each.read_bytes() for each in folder.path.glob("*/*")] == [DATA[1:]]


@pytest.mark.parametrize("seed", range(3))
def test_repair_converges(group: PictureGroup, seed: int) -> None:
    """Whatever is lost or damaged, one intact copy is enough."""
    random = Random(seed)
    pictures = {name_of(data): data for data in map(small, range(25))}
    for name, data in pictures.items():
        intact, damaged, _ = random.sample([*group.folders.values()], 3)
        intact.write(name, data)
        damaged.write(name, data)
        damaged.file(name).write_bytes(data[: random.randrange(len(data))])

    group.start()
    group.run(6)
    assert all(group.holders(name) == ALL for name in pictures)

    shutil.rmtree(group.folders["it1"].path)
    group.faults = {"it0": "unavailable"}
    group.run()
    assert all(group.holders(name) == ALL for name in pictures)

    group.calls.clear()
    group.run()
    assert set(group.calls) == {"get_picture_digests"}


def test_long_bucket_is_listed_in_pages(group: PictureGroup) -> None:
    names = {f"{number:032x}.png" for number in range(NAMES_PER_CALL_MAX + 5)}
    bucket = group.folders["it1"].path / "00"
    bucket.mkdir(parents=True)
    for name in names:
        (bucket / name).touch()

    assert result_of(group.store.names_in("00")) == names


def test_survivor_of_a_recovery_needs_no_lost_replica(group: PictureGroup) -> None:
    members = dict.fromkeys(ALL, "")
    group.membership.update("it", MembershipReport(members, ("it1", "it2"), 3, 9, 1))
    group.folders["it0"].write(NAME, DATA)

    group.faults = {"it1": "unavailable", "it2": "unavailable"}
    assert result_of(group.store.get(name_of(small(1)))) is None
    group.faults = {"it1": "hung", "it2": "hung"}
    assert result_of(group.store.names_in(NAME[:2])) == {NAME}

    group.faults = {"it0": "unavailable"}
    with pytest.raises(ApiError, match="are failing"):
        result_of(group.store.names_in(NAME[:2]))


def test_last_copy(group: PictureGroup) -> None:
    group.folders["it0"].write(NAME, DATA)
    assert result_of(group.store.holds_last_copy("it0"))
    assert not result_of(group.store.holds_last_copy("it1"))

    group.folders["it1"].write(NAME, DATA)
    group.folders["it1"].file(f"{NAME[:2]}{'0' * 30}.png").touch()
    assert not result_of(group.store.holds_last_copy("it0"))


def test_pictures_of_an_earlier_release_are_adopted(group: PictureGroup) -> None:
    """They are served from their folder until the replicas can take them."""
    group.faults = {"it0": "unavailable", "it1": "unavailable"}
    group.write_legacy(NAME, DATA)
    group.start()
    group.run()
    assert served(group, NAME) == DATA
    assert not any("replicated" in line for line in group.log)

    group.faults = {}
    group.run()
    group.write_legacy(name_of(small(2)), small(2))
    group.run()

    for each in (NAME, name_of(small(2))):
        assert group.holders(each) == ALL
    group.run()
    group.calls.clear()
    group.run()
    assert "find_pictures" not in group.calls


class TestCache:
    def test_size_is_bounded_and_used_files_stay(self, tmp_path: Path) -> None:
        cache = DiskCache(tmp_path, 200_000)
        cache.put("used", b"used")
        for number in range(100):
            cache.put(str(number), bytes(10_000))
            os.utime(tmp_path / str(number), (number, number))
            assert sum(each.stat().st_size for each in tmp_path.iterdir()) <= 200_000
        assert {"used", "99", "98"} <= set(os.listdir(tmp_path))

    @pytest.mark.parametrize("kept", [0, 4, 9])
    def test_damage_is_a_miss(self, tmp_path: Path, kept: int) -> None:
        cache = DiskCache(tmp_path, 200_000)
        cache.put("key", b"a picture")
        os.truncate(tmp_path / "key", kept)

        assert cache.open("key") is None

    def test_unusable_folder(self, group: PictureGroup, tmp_path: Path) -> None:
        (tmp_path / "cache").touch()
        result_of(group.store.put(NAME, DATA))

        assert served(group, NAME) == DATA
