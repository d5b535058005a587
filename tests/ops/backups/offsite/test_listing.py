"""The choice of the chain to restore, and the deletion of old chains."""

import os

import pytest

from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import BucketError, FolderBucket
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.listing import SeveralShops
from cartnet.ops.backups.offsite.pruning import prune
from tests.ops.backups.offsite.chains import DAY, OTHER_SHOP, SHOP, Chains

THIRD_SHOP = f"{SHOP}_{'c' * 16}"


@pytest.fixture
def chains(tmp_path):
    return Chains(tmp_path)


def test_the_newest_complete_chain_that_begins_in_time_is_chosen(chains):
    first, second = chains.add((100, 1), (200, 2)), chains.add((300, 2), (400, 3))
    chains.add((500, 4), complete=False)

    chosen = [chains.reader.choose("", until).path for until in (None, 300, 299, 100)]

    assert chosen == [second, second, first, first]
    assert "No backup goes back to that time" in chains.refusal("", 99)


def test_a_time_between_two_chains_is_in_a_gap(chains):
    first = chains.add((100, 1), (200, 2))
    chains.add((250, 3), complete=False)
    chains.add((300, 3), (400, 4))
    chains.add((390, 4), (500, 5))
    reader = chains.reader
    expected = {150: None, 200: None, 201: 300, 299: 300, 300: None, 450: None}

    for time, end in {**expected, 600: None}.items():
        assert reader.find_gap_end(reader.choose("", time), time) == end, time
    # The user has named an old chain, although a later one covers the time.
    assert reader.find_gap_end(reader.choose(first, 350), 350) is None


def test_a_damaged_last_round_is_not_a_gap(chains):
    first = chains.add((100, 1), (150, 2), (200, 3))
    chains.add((300, 3))
    (chains.folder / layout.round_name(first, 3)).write_bytes(b"damaged")

    assert chains.reader.find_gap_end(chains.reader.choose("", 120), 120) is None


def test_several_shops_are_listed(chains):
    ours, other = chains.add((100, 1)), chains.add((200, 1), shop=OTHER_SHOP)

    with pytest.raises(SeveralShops) as caught:
        chains.reader.choose()

    assert [each.path for each in caught.value.chains] == [other, ours]
    assert chains.reader.choose(SHOP).path == chains.reader.choose("", 199).path == ours
    assert "several shops" in chains.refusal("", 200)


def test_the_last_successor_is_chosen(chains):
    first, second = chains.add((100, 1), (151, 2)), chains.begin(OTHER_SHOP, 200, SHOP)
    chains.begin(THIRD_SHOP, 300, OTHER_SHOP, complete=False)
    assert chains.reader.choose().path == second

    third = chains.add((310, 1), shop=THIRD_SHOP)

    chosen = [chains.reader.choose("", until).path for until in (None, 299, 199)]
    assert chosen == [third, second, first]


@pytest.mark.parametrize(
    "change",
    [
        lambda chains: chains.add((201, 2), complete=False),
        lambda chains: chains.add((170, 2)),
        lambda chains: chains.begin(THIRD_SHOP, 300, SHOP),
        lambda chains: chains.begin("e" * 16, 300),
        lambda chains: chains.bucket.put(layout.origin_name(OTHER_SHOP), b"damaged"),
    ],
    ids=["returned", "sold after the restore", "fork", "empty shop", "damaged record"],
)
def test_a_doubtful_successor_is_not_chosen(chains, change):
    chains.add((100, 1))
    chains.begin(OTHER_SHOP, 200, SHOP)

    change(chains)

    assert "several shops" in chains.refusal()


@pytest.mark.parametrize(
    "newer",
    [[(200, 9)], [(5_000, 4)]],
    ids=["while the first went on", "from an older copy of the files"],
)
def test_a_chain_of_a_copied_shop_is_not_chosen_silently(chains, newer):
    original, copy = chains.add((100, 1), (1_000, 5)), chains.add(*newer)

    assert "Two copies of this shop" in chains.refusal()
    assert [chains.reader.choose(each).path for each in (original, copy)] == [
        original,
        copy,
    ]


def test_a_chain_that_has_lost_its_contents_does_not_pass_for_an_unfinished_one(chains):
    older, newer = chains.add((100, 1)), chains.add((200, 2), (300, 3))
    chains.bucket.delete([layout.contents_name(newer)])

    refusal = chains.refusal()

    assert f"{newer}/base/contents is missing" in refusal
    assert older in refusal


def test_a_changed_key_affects_only_the_older_chains(chains):
    older = chains.add((100, 1), cipher=Cipher(b"x" * 32))
    assert "encrypted with another key" in chains.refusal()

    newer = chains.add((200, 2))

    assert chains.reader.choose().path == newer
    assert older in chains.refusal("", 150)


def test_only_this_shops_old_chains_are_pruned(chains):
    chains.add((0, 1), (DAY - 1, 2))
    chains.add((5, 1), complete=False)
    kept = [chains.add((10, 2), (DAY, 3)), current := chains.add((8 * DAY, 3))]
    kept += [chains.add((0, 1)), chains.add((0, 1), shop=OTHER_SHOP)]
    chains.bucket.put("pictures/old", b"")
    os.utime(chains.folder / "pictures/old", (0, 0))

    prune(chains.reader, current, 7)

    assert [each.path for each in chains.reader.chains()] == kept
    assert chains.bucket.get("pictures/old") == b""


def test_a_chain_that_cannot_be_deleted_does_not_keep_older_ones(chains, monkeypatch):
    chains.begin(SHOP, 0, complete=False)
    locked, current = chains.add((1, 1)), chains.add((99 * DAY, 2))

    def delete(names):
        assert all(map(chains.bucket.get, names))
        if names[0].startswith(locked):
            raise BucketError("It is locked.")
        FolderBucket.delete(chains.bucket, names)

    monkeypatch.setattr(chains.bucket, "delete", delete)
    with pytest.raises(BucketError, match="locked"):
        prune(chains.reader, current, 7)

    assert chains.reader.chain_paths(SHOP) == [locked, current]
    assert chains.reader.began_at(SHOP) == 0


def test_nothing_is_pruned_if_the_current_chain_is_gone(chains):
    older, current = chains.add((0, 1)), chains.add((99 * DAY, 2))
    chains.bucket.delete([layout.contents_name(current)])

    prune(chains.reader, current, 7)

    assert chains.reader.choose().path == older


def test_the_last_copy_of_an_emptied_shard_is_kept(chains):
    chains.add((0, 1), shard="old")
    last = chains.add((DAY, 9), shard="old")
    chains.add((2 * DAY, 1))
    current = chains.add((99 * DAY, 2))

    prune(chains.reader, current, 7)

    assert [each.path for each in chains.reader.chains()] == [last, current]
    assert chains.reader.choose().path == current
