"""The end of a bucket's newest chain, and the chains that a shop has lost."""

import socket

import pytest

from cartnet.config.backups import Offsite
from cartnet.ops.backups.offsite import end_lookup, layout
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.layout import Round, Segment
from cartnet.ops.backups.offsite.lost_chains import (
    ChainEnd,
    StartIndexes,
    choose_address,
    find_newest_end,
    list_lost,
)
from cartnet.ops.backups.offsite.pruning import prune
from tests.ops.backups.offsite.chains import DAY, OTHER_SHOP, SHOP, Chains
from tests.ops.backups.offsite.slow_s3 import slow_s3


@pytest.fixture
def chains(tmp_path):
    return Chains(tmp_path)


@pytest.mark.parametrize("rounds", range(1, 20))
def test_end_is_that_of_the_last_round(chains, rounds, monkeypatch):
    monkeypatch.setattr(end_lookup, "_PROBES", 2)
    path = chains.add(*((100 + n, 10 * n) for n in range(1, rounds + 1)))

    end = ChainEnd(path, 100 + rounds, {"a": 10 * rounds})
    assert find_newest_end(chains.reader, SHOP) == end
    assert end_lookup.read_state(chains.reader, SHOP).newest == end


def test_address_is_the_bucket_once_the_shop_has_a_successor(chains):
    lost = chains.begin(SHOP, 100)
    assert choose_address(chains.reader, lost) == f"{chains.bucket.url}/{lost}"

    chains.begin(OTHER_SHOP, 200, predecessor=SHOP)

    assert choose_address(chains.reader, lost) == chains.bucket.url


def test_unfinished_chain_and_round_are_ignored(chains):
    path = chains.add((100, 5))
    chains.put(layout.round_name(path, 2), Round({"s1": Segment(8, [], {})}, None), 101)
    chains.add((102, 9), complete=False)

    assert find_newest_end(chains.reader, SHOP) == ChainEnd(path, 100, {"a": 5})


def test_older_chain_never_stands_in_for_an_unreadable_one(chains):
    chains.add((100, 50))
    chains.add((200, 7), cipher=Cipher(b"k" * 32))

    assert find_newest_end(chains.reader, SHOP) is None


@pytest.mark.parametrize(
    ("starts", "is_lost"),
    [
        ([StartIndexes("new", indexes={"a": 9})], True),
        ([StartIndexes("new", indexes={"a": 10})], False),
        ([StartIndexes("new", indexes={"started empty": 1})], False),
        ([StartIndexes("old", indexes={"a": 3})], False),
        (
            [StartIndexes("old", 0, 0, {"a": 3}), StartIndexes("new", 0, 0, {"a": 9})],
            True,
        ),
    ],
)
def test_chain_is_lost_if_it_passes_a_later_start(starts, is_lost):
    assert ChainEnd("a/1", 100, {"a": 10}, ("old",)).is_lost(starts) == is_lost


def test_lost_chain_is_never_pruned(chains):
    chains.add((100, 5))
    lost = chains.add((200, 9))
    chains.bucket.put(layout.lost_name(lost), b"")
    current = chains.add((30 * DAY, 7))

    prune(chains.reader, current, 7)

    assert chains.reader.chain_paths(SHOP) == [lost, current]


def test_deleted_chain_is_not_listed_as_lost(chains):
    lost = chains.add((200, 9))
    chains.bucket.put(layout.lost_name(lost), b"")
    assert list_lost(chains.bucket, SHOP) == [lost]

    chains.bucket.delete([each.name for each in chains.bucket.objects(lost)])

    assert list_lost(chains.bucket, SHOP) == []


@pytest.mark.standard
def test_lookup_gives_up_on_a_bucket_that_hangs(monkeypatch):
    monkeypatch.setattr(end_lookup, "FIRST_ANSWER_SECONDS_MAX", 1)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        endpoint = f"http://127.0.0.1:{silent.getsockname()[1]}"
        settings = Offsite("s3://b", endpoint, "auto", "id", "secret", bytes(32))

        assert end_lookup.look_up(settings, SHOP) is None


@pytest.mark.standard
def test_lookup_waits_for_a_bucket_that_answers_slowly(chains):
    path = chains.add((100, 5), (101, 9))

    with slow_s3(chains.bucket, 0.5) as settings:
        assert end_lookup.look_up(settings, SHOP).newest == ChainEnd(
            path, 101, {"a": 9}
        )
        assert end_lookup.look_up(settings, OTHER_SHOP) == "empty"


@pytest.mark.standard
def test_lookup_gives_up_on_a_bucket_that_stops_answering(chains, monkeypatch):
    monkeypatch.setattr(end_lookup, "START_WAIT_SECONDS_MAX", 5)
    chains.add((100, 5))

    with slow_s3(chains.bucket, 0, answers=2) as settings:
        assert end_lookup.look_up(settings, SHOP) is None
