"""An import job takes effect at once and as a whole, in entries of bounded size."""

from functools import partial
from typing import Any

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.base.limits import LINE_BYTES_MAX, SMALL_CATALOGUE_ITEMS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue import import_jobs, size, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CancelImport,
    ChangeItem,
    CommitImport,
    ContinueImport,
    ImportItems,
    PutItem,
    RemoveItem,
    ResetInventory,
    StagedItem,
    StageItems,
)
from cartnet.shop.checkout.commands import AllocateStock, RequestedLine, Restock
from cartnet.shop.machines.results import NEEDS_VERSION
from tests import cases
from tests.shop.accounting import assert_conserved
from tests.shop.catalogue.import_steps import (
    finish_work,
    shut_out_older_releases,
    sqlite_steps,
    stage,
)
from tests.shop.catalogue.job_scenarios import IDS, Scenario, appearance
from tests.shop.log_fixture import LogFixture, inventory

pytestmark = pytest.mark.standard


@pytest.fixture
def group() -> LogFixture:
    return shut_out_older_releases(inventory())


def run_import(group: LogFixture, count: int, batch: str = "b", **options: Any) -> None:
    stage(group, count, batch, **options)
    assert group.do(CommitImport(None, None, batch, count)).state == "merging"
    finish_work(group)


@pytest.mark.parametrize("seed", range(cases(12)))
def test_jobs_look_like_imports_in_one_entry(group, monkeypatch, seed):
    """Sales, restocks and staff come between all steps. A follower of the feed keeps up
    too, and merging does not disturb it.
    """
    monkeypatch.setattr(import_jobs, "IMPORT_STEP_ROWS", 1 + seed % 4)
    scenario = Scenario(seed)
    random, copy, revision = scenario.random, {}, None
    for number, command in enumerate(scenario.commands(150), 1):
        scenario.check(command, group.do(command))
        if isinstance(command, ContinueImport):
            assert group.read(view.revision) == (revision or 1)
        if random.random() < 0.4:
            lines = tuple(RequestedLine(item, 2) for item in random.sample(IDS, 1))
            sale = AllocateStock("shard", number, lines, None, 0)
            assert group.do(sale) == scenario.twin.do(sale)
        if random.random() < 0.3:
            restock = Restock("shard", random.randint(1, number))
            assert group.do(restock) == scenario.twin.do(restock)

        assert group.read(appearance) == scenario.twin.read(appearance)
        assert_conserved(group.replica.cursor)
        event = group.read(partial(catalogue.changes, from_revision=revision))
        copy = {} if event.full else {k: copy[k] for k in copy.keys() - event.removed}
        copy |= {item.id: item for item in event.items}
        revision = event.revision
        assert copy == {item.id: item for item in group.read(catalogue.items).items}

    assert scenario.committed
    group.time += import_jobs.IMPORT_IDLE_SECONDS_MAX + 1
    finish_work(group)
    assert group.read(appearance) == scenario.twin.read(appearance)
    assert group.replica.rows("import_rows") == []
    assert group.replica.rows("descriptions") == scenario.twin.replica.rows(
        "descriptions"
    )


@pytest.mark.full
def test_no_step_costs_more_in_a_larger_catalogue():
    """That includes the removed items that a small catalogue has replaced."""
    costs = []
    for count in (4_500, 13_500):
        group = shut_out_older_releases(inventory())
        run_import(group, count)
        commands = [
            PutItem(None, None, "new", "New", 1, 1),
            BeginImport(None, None, "few", replace=True),
            AddImportItems(None, None, "few", 0, (StagedItem("z", "Z", 1, 1),)),
            CommitImport(None, None, "few", 1),
            ContinueImport(),
        ]
        first_page = partial(group.read, lambda tables: view.page(tables, "", 10))
        actions = [first_page, *[partial(group.do, each) for each in commands]]
        cost = [sqlite_steps(group, each) for each in (*actions, first_page)]
        finish_work(group)
        costs.append([*cost, sqlite_steps(group, first_page)])
        assert [row.item for row in first_page()] == ["z"]
    assert all(large <= small + 5 for small, large in zip(*costs, strict=True)), costs


def test_catalogue_only_grows_large_once_older_releases_are_shut_out(monkeypatch):
    monkeypatch.setattr(size, "SMALL_CATALOGUE_ITEMS_MAX", 3)
    group, put = inventory(), PutItem(None, "key", "D", "Item D", 1, 1)
    assert group.do(put).details == {NEEDS_VERSION: 7}
    assert group.do(BeginImport(None, None, "b")).details == {NEEDS_VERSION: 7}
    assert group.replica.rows("catalogue") == []
    small_at = group.read(view.revision)

    large_at = shut_out_older_releases(group).do(put).revision
    with pytest.raises(ApiError, match="too large for one response"):
        group.read(catalogue.items)
    assert group.read(partial(catalogue.changes, from_revision=small_at)).reload
    assert not group.read(partial(catalogue.changes, from_revision=large_at)).reload

    group.do(RemoveItem(None, None, "A"))
    again = group.read(partial(catalogue.changes, from_revision=large_at))
    assert (again.full, [item.id for item in again.items]) == (True, ["B", "C", "D"])


def test_limit_holds_for_jobs_and_single_items(group, monkeypatch):
    monkeypatch.setattr(size, "SMALL_CATALOGUE_ITEMS_MAX", 3)
    for module in (size, import_jobs):
        monkeypatch.setattr(module, "CATALOGUE_ITEMS_MAX", 10)
    assert group.do(BeginImport(None, None, "b", total=11)) == size.TOO_MANY_ITEMS
    assert stage(group, 8) == size.TOO_MANY_ITEMS
    assert stage(group, 7).staged == 7
    group.do(PutItem(None, None, "D", "Item D", 1, 1))
    assert group.do(CommitImport(None, None, "b", 7)) == size.TOO_MANY_ITEMS

    group.do(RemoveItem(None, None, "D"))
    assert group.do(CommitImport(None, None, "b", 7)).state == "merging"
    assert group.do(PutItem(None, None, "D", "Item D", 1, 1)) == size.TOO_MANY_ITEMS


def test_commit_cancels_a_job_that_cannot_recreate_a_removed_item(group):
    group.do(BeginImport(None, None, "b"))
    group.do(AddImportItems(None, None, "b", 0, (StagedItem("A", stock=5),)))
    group.do(RemoveItem(None, None, "A"))

    assert group.do(CommitImport(None, None, "b", 1)).details == {"state": "cancelled"}
    assert [item.id for item in group.read(catalogue.items).items] == ["B", "C"]


def test_one_job_runs_at_a_time_until_it_expires(group):
    stage(group, 450)
    group.time += import_jobs.IMPORT_IDLE_SECONDS_MAX
    finish_work(group)
    assert group.do(BeginImport(None, None, "c")).details == {"state": "staging"}

    group.time += 1
    group.do(ContinueImport())
    assert "cancelled" in group.do(CommitImport(None, None, "b", 450)).message
    run_import(group, 2, "c")
    assert len(group.read(catalogue.items).items) == 5
    assert group.replica.rows("import_rows") == []


def test_commit_needs_every_item_once_and_is_final(group):
    stage(group, 2)
    again = AddImportItems(None, None, "b", 7, (StagedItem("i000001", "Cup", 1),))
    assert group.do(again).details == {"item": "i000001"}
    assert group.do(msgspec.structs.replace(again, part=0)).code == "conflict"
    assert group.do(CommitImport(None, None, "b", 3)).code == "not_found"

    committed = group.do(CommitImport(None, None, "b", 2))
    assert group.do(CommitImport(None, None, "b", 2)) == committed
    assert group.do(CancelImport(None, None, "b")).code == "conflict"
    assert group.do(BeginImport(None, None, "c")).details == {"state": "merging"}


def test_large_catalogue_is_reset_but_not_replaced_in_one_entry(group):
    group.do(ChangeItem(None, None, "A", "Apple", 1, 1, "Red", track_stock=False))
    run_import(group, SMALL_CATALOGUE_ITEMS_MAX)
    group.do(StageItems(None, None, "small", 0, (StagedItem("B", price=7),)))
    replaced = group.do(ImportItems(None, None, "small", 1, replace=True))
    assert replaced.code == "too_large"
    assert group.do(ImportItems(None, None, "small", 1)).changed == 1

    stage(group, 1, "interrupted")
    assert not isinstance(group.do(ResetInventory(None, None)), CommandRejected)
    assert group.read(appearance) == inventory().read(appearance)
    assert "reset" in group.do(CommitImport(None, None, "interrupted", 1)).message


def test_event_never_exceeds_a_line(group):
    before = group.read(view.revision)
    pictures = tuple(f"https://example.com/{n}{'x' * 470}" for n in range(12))
    for n in range(200):
        group.do(PutItem(None, None, f"i{n}", "Cup", 1, 1, pictures=pictures))
    since_large = group.read(view.reloaded_at)
    for n in range(200):
        group.do(ChangeItem(None, None, f"i{n}", None, 2, None))
    assert since_large > before
    event = group.read(partial(catalogue.changes, from_revision=since_large))
    assert event.reload
    assert len(msgspec.json.encode(event)) < LINE_BYTES_MAX
