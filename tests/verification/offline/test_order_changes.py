"""Tests that ``cartnet check`` finds swaps and exchanges that moved the wrong stock."""

import pytest

from cartnet.shop.orders import unit_counts
from cartnet.verification import table_checks
from cartnet.verification.report import CheckReport
from cartnet.verification.shop_checks import ReplayedGroup
from tests.tools.backup.history import History

pytestmark = pytest.mark.standard


class Story(History):
    """An order of 3 x A is swapped, exchanged and refunded. Another swap is pending."""

    def __init__(self):
        super().__init__()
        order = self.pay(self.buy({"A": 3, "B": 1}))
        self.placed = self.now
        self.swap(order, "A", 2, "C")
        self.ship(order)
        self.swapped = self.now
        self.exchange(order, "C", 2, "A")
        self.restock(self.refund(order, {"C": 1}))
        self.move_stock(self.begin_swap(self.buy({"A": 1}).id, "A", 1, "C"))


@pytest.fixture(scope="module")
def story():
    # Only by the old rules does a refund ask to restock an exchanged unit again.
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(unit_counts, "is_counting", lambda _: False)
        yield Story()


def findings(shop, incomplete=""):
    """Return the problems and the notes of the guarantees about stock and orders."""
    report = CheckReport()
    groups = {
        name: ReplayedGroup(name, copy.cursor, copy.index, name != incomplete)
        for name, copy in shop.groups.items()
    }
    table_checks.check(shop.topology, groups, report)
    sections = report["S7"], report["S8"]
    problems = [problem for each in sections for problem in each.problems]
    return "\n".join(problems), "\n".join(report["S8"].notes)


def test_every_moment_is_clean(story):
    for moment in range(story.placed, story.now + 1):
        with story.copy(s1=moment, it=moment) as shop:
            assert findings(shop)[0] == ""


def test_pending_swap_is_a_note(story):
    with story.copy() as shop:
        assert "is pending: the shard's next leader finishes it" in findings(shop)[1]


@pytest.mark.parametrize(
    ("group", "moment", "finding"),
    [
        ("it", "placed", "is done, but it has moved no stock for it"),
        ("s1", "placed", "but s1 has not made that swap"),
        ("s1", "swapped", "has recorded other returned units than the exchanges"),
    ],
)
def test_lost_change_is_only_a_note_if_files_are_missing(story, group, moment, finding):
    with story.copy(**{group: getattr(story, moment)}) as shop:
        assert finding in findings(shop)[0]

        problems, notes = findings(shop, incomplete=group)
        assert (finding in problems, finding in notes) == (False, True)


@pytest.mark.parametrize(
    ("group", "damage", "problem"),
    [
        ("it", "UPDATE swap_lines SET quantity = 2 * quantity", "moved other units"),
        (
            "it",
            "UPDATE swap_lines SET quantity = 5 WHERE quantity = 2",
            "than they take",
        ),
        ("it", "UPDATE swap_lines SET item = 'X' WHERE item = 'C'", "X: it was sold"),
        ("it", "UPDATE takings SET swapped = NULL", "a record of swapped units"),
        ("it", "DELETE FROM stock_swaps", "lines of a swap that does not exist"),
        ("it", "DELETE FROM takings", "swapped or exchanged, but never allocated"),
        ("it", "DELETE FROM exchange_restocks", "exchange's restock that does not"),
        ("it", "DELETE FROM exchange_restock_lines WHERE quantity < 0", "too many or"),
        ("it", "UPDATE takings SET exchanged = NULL", "other returned units"),
        (
            "it",
            "UPDATE partial_return_lines SET item = 'A', quantity = 2",
            "more units",
        ),
        ("s1", "UPDATE orders SET swaps = 0", "a swap count that differs"),
        ("s1", "UPDATE orders SET pending_swap = NULL", "but is not frozen for it"),
        ("s1", "DELETE FROM order_swaps WHERE state = 'pending'", "is not pending"),
        ("s1", "UPDATE order_swaps SET order_index = 999", "swaps, but does not exist"),
        ("s1", "UPDATE order_lines SET item = 'X' WHERE item = 'C'", "do not follow"),
        ("s1", "UPDATE order_swaps SET earlier_breakdown = NULL", "or breakdown"),
    ],
)
def test_damage_is_found(story, group, damage, problem):
    with story.copy() as shop:
        shop.groups[group].cursor.execute(damage)

        assert problem in findings(shop)[0]
