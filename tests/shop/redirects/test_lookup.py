"""Tests of the lookup of redirects: its results, and the work that it takes."""

from functools import partial

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.catalogue import import_jobs
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CommitImport,
    StagedItem,
)
from cartnet.shop.redirects import rules
from cartnet.shop.redirects.commands import ClearRedirects, RemoveRedirect
from cartnet.shop.redirects.lookup import REDIRECT_CHAIN_MAX, find_target, fingerprints
from cartnet.shop.redirects.paths import digest_of
from tests.shop.catalogue.import_steps import (
    finish_work,
    shut_out_older_releases,
    sqlite_steps,
)
from tests.shop.log_fixture import MachineFixture, inventory
from tests.shop.redirects.handles import check_handles, handle_commands, put


@pytest.fixture
def group():
    return shut_out_older_releases(inventory())


def commit(group, batch, items, replace=False):
    group.do(BeginImport(None, None, batch, replace))
    group.do(AddImportItems(None, None, batch, 0, tuple(items)))
    assert group.do(CommitImport(None, None, batch, len(items))).state == "merging"


def find(group, address):
    try:
        found = group.read(partial(find_target, address=address))
    except ApiError as error:
        if error.code != "not_found":
            raise
        return None
    return found.item or found.target


def test_spellings_of_an_address(group):
    group.do(put({"/K%C3%BCche/": "/a", "/i.php?p=1&c=2": "/b", "/i.php": "/c"}))
    expected = {
        "/k%c3%bcche": "/a",
        "/Ku%CC%88che//?page=2": "/a",
        "/x/%2E%2E/./K%C3%9CCHE": "/a",
        "/k%FCche": None,
        "/k%C3%BCche/more": None,
        "/i.php?c=2&utm_source=mail&p=1": "/b",
        "/i.php?p=2": "/c",
        "/i.php%3Fp=1": None,
    }
    assert {address: find(group, address) for address in expected} == expected


@pytest.mark.parametrize("tags", ["gbraid=a", "wbraid=a", "gad_source=1&gclid=a"])
def test_an_adverts_parameters_do_not_hide_a_source_with_a_query(group, tags):
    group.do(put({"/i.php?p=1": "/b", "/i.php": "/c"}))
    assert find(group, f"/i.php?p=1&{tags}") == "/b"


def test_a_source_may_have_an_adverts_parameter_of_its_own(group):
    group.do(put({"/i.php?p=1&gbraid=a": "/a", "/i.php?p=1": "/b"}))
    assert find(group, "/i.php?p=1&gbraid=a") == "/a"


@pytest.mark.parametrize("back", ["/a", "/A/", "/a?x=1", "/a#x", "/x//../../a", "/%61"])
def test_loop_has_no_effect(group, back):
    group.do(put({"/in": "/a", "/a": "/b", "/b": back}))
    assert [find(group, each) for each in ("/in", "/a", "/b")] == [None] * 3


@pytest.mark.parametrize("target", ["/pages/Hats", "/x/../pages/%48ats?a"])
def test_redirect_may_correct_a_spelling(group, target):
    """If that page is missing too, it does not redirect to itself."""
    group.do(put({"/pages/hats/": target}))
    assert [find(group, f"/pages/{name}") for name in ("hats", "Hats/")] == [target] * 2
    assert find(group, "/pages/Hats?a") is None


def test_replica_without_data_does_not_answer():
    blank = MachineFixture("inventory")
    for query, argument in ((find_target, "/a"), (fingerprints, 0)):
        with pytest.raises(ApiError) as raised:
            query(blank._tables, argument)
        assert raised.value.code == "unavailable"


def test_longest_chain(group):
    group.do(put({f"/{n}": f"/{n + 1}" for n in range(REDIRECT_CHAIN_MAX + 1)}))
    assert (find(group, "/0"), find(group, "/1")) == (None, "/2")


def test_limit_counts_only_new_redirects(group, monkeypatch):
    monkeypatch.setattr(rules, "REDIRECTS_MAX", 3)
    monkeypatch.setattr(rules, "REDIRECTS_PER_CALL_MAX", 2)
    assert group.do(put({"/a": "/", "/A": "/", "/b": "/"})).total == 2
    assert group.do(put({"/c": "/", "/d": "/"})) == rules.TOO_MANY
    assert group.do(put({"/a": "/x", "/c": "/"})).total == 3
    assert [group.do(ClearRedirects(None, None)).total for _ in "123"] == [1, 0, 0]
    assert group.replica.rows("redirects") == []


def test_retry_does_not_undo_a_removal(group):
    group.do(first := put({"/a": "/b"}, "key"))
    group.do(RemoveRedirect(None, None, digest_of("/a")))
    assert group.do(first).total == 0
    assert group.do(RemoveRedirect(None, None, digest_of("/a"))) == rules.UNKNOWN


@pytest.mark.parametrize("seed", range(4))
def test_handles_are_current_during_a_merge(group, monkeypatch, seed):
    monkeypatch.setattr(import_jobs, "IMPORT_STEP_ROWS", 2)
    for command in handle_commands(seed):
        group.do(command)
        group.read(check_handles)


def test_lookup_reads_no_table_in_full(group):
    items = [StagedItem(f"i{n}", "Cup", 5, handle=f"h{n}") for n in range(400)]
    commit(group, "b", items)
    group.do(put({f"/old/{n}": "/" for n in range(400)}))

    def look_up():
        assert find(group, "/products/h99") == "i99"
        assert find(group, "/products/none") is None

    assert sqlite_steps(group, look_up) < 60
    finish_work(group)
    assert sqlite_steps(group, look_up) < 60


def test_only_a_redirect_with_a_query_precedes_a_handle(group):
    commit(group, "b", [StagedItem(sku, "Tee", 5, handle="tee") for sku in ("a", "b")])
    group.do(put({"/products/tee?variant=2": "/items/b", "/products/tee": "/"}))

    assert find(group, "/products/tee?variant=2&utm_source=x") == "/items/b"
    assert find(group, "/products/tee?variant=3") == "a"
    assert find(group, "/products/tee") == "a"


def test_variant_that_an_import_removes_leads_to_its_product(group):
    small = StagedItem("s", "Hat", 5, group="Hat", handle="hat")
    others = [StagedItem(f"i{n}", "Cup", 5, handle=f"h{n}") for n in range(400)]
    commit(group, "a", [small, StagedItem("m", "Hat", 5, group="Hat"), *others])
    finish_work(group)
    commit(group, "b", [StagedItem("m")], replace=True)

    def look_up():
        assert find(group, "/items/s") == find(group, "/products/hat") == "m"
        assert find(group, "/items/m") is find(group, "/products/h1") is None

    look_up()
    finish_work(group)
    assert sqlite_steps(group, look_up) < 120
