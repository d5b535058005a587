"""Only the chain that a restore would choose is continued while a shard is down."""

import msgspec
import pytest

from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.last_chain import find_last_chain
from cartnet.ops.backups.offsite.layout import BaseContents, Round, Segment
from cartnet.ops.errors import ToolError
from tests.ops.backups.offsite.chains import OTHER_SHOP, SHOP, Chains

ROUND = Round({"s1": Segment(2, [], {}, 0, 1)}, 200, (), ("a.png",), True)


@pytest.fixture
def chains(tmp_path):
    return Chains(tmp_path)


def add_chain(chains):
    path = chains.add((100, 1))
    chains.put(layout.round_name(path, 2), ROUND, 200)
    return path


def test_copy_has_every_round_and_passes_for_unfinished(chains):
    path = add_chain(chains)
    chains.add((300, 3), complete=False)

    last = find_last_chain(chains.reader, SHOP)
    copies = list(last.list_copies("new"))

    assert (last.path, last.last_round) == (path, ROUND)
    assert [each.name for each in copies] == ["new/00000001", "new/00000002"]
    data, pictures = copies[1].read()
    assert not msgspec.json.decode(data, type=Round).follows_contents
    assert pictures == ("a.png",)


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (lambda it, path: it.put(layout.lost_name(path), "", 300), "the shop lacks"),
        (lambda it, _: it.add((300, 3), cipher=Cipher(b"k" * 32)), "another key"),
        (lambda it, _: it.add((300, 1)), "conflicts with an older one"),
        (lambda it, _: it.add((300, 3)), "an older release"),
    ],
    ids=["lost", "another key", "a clone's", "release 0.14.0"],
)
def test_doubtful_chain_is_not_continued(chains, change, reason):
    change(chains, add_chain(chains))

    with pytest.raises(ToolError, match=reason):
        find_last_chain(chains.reader, SHOP)


def test_restored_shop_does_not_continue_its_predecessors_chain(chains):
    add_chain(chains)

    with pytest.raises(ToolError, match="no backup of this shop"):
        find_last_chain(chains.reader, OTHER_SHOP)


@pytest.mark.parametrize(
    ("is_copy", "silent", "is_chosen"),
    [(True, ("s1",), True), (True, (), False), (False, ("s1",), False)],
)
def test_only_a_copy_may_lag_and_only_in_a_silent_shard(
    chains, is_copy, silent, is_chosen
):
    old, new = add_chain(chains), chains.add((300, 1))
    contents = BaseContents(
        "x", 0, 1, (), 300, {"s1": "a"}, (), old if is_copy else None
    )
    chains.put(layout.contents_name(new), contents, 300)
    last = Round({"s1": Segment(1, [], {})}, 300, silent)
    chains.put(layout.round_name(new, 1), last, 300)

    if is_chosen:
        assert chains.reader.choose().path == new
    else:
        assert "Two copies of this shop" in chains.refusal()
