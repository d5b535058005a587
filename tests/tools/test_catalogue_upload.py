"""A catalogue on its way into the inventory."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import (
    IMPORT_PATIENCE_SECONDS,
    IMPORT_WINDOW_ITEMS,
    STAGED_ITEMS_MAX,
)
from cartnet.ops.errors import ToolError
from cartnet.shop.catalogue.spreadsheets.import_plan import Plan, plan
from cartnet.shop.catalogue.spreadsheets.reader import Wishes, read
from cartnet.shop.machines.results import DescribedItem, Imported
from cartnet.tools import line_client as connection
from cartnet.tools.catalogue_upload import Import
from cartnet.tools.operator_client import PAUSE_SECONDS, Asking
from tests.tools.balancers import Balancer, Shop, error

ANSWER_SECONDS_MAX = 30.0
"""A test that waits for longer has failed."""

APPLES = "id,name,price,stock\nA,Apples,1.00,5\n"


def table(count: int) -> str:
    rows = [f"I{at},Item {at},{at}.00,10\n" for at in range(count)]
    return "id,name,price,stock\n" + "".join(rows)


def planned(text: str) -> Callable[[Iterable[DescribedItem], object], Plan]:
    """Hold a file against whatever the shop has."""
    return lambda known, _: plan(read(text.encode(), Wishes(), 2), known, None, 2)


class ImportingTests(SynchronousTestCase):
    """Over real sockets."""

    def setUp(self) -> None:
        self.paused: list[float] = []
        self.progress: list[str] = []

    def asking(self, addresses: Sequence[str], password: str) -> Asking:
        return Asking(
            addresses=addresses,
            password=password,
            connect=lambda address: connection.Balancer(address, ANSWER_SECONDS_MAX),
            pause=self.paused.append,
            uptime=lambda: sum(self.paused),
        )

    def bring(
        self,
        shop: Callable[..., object],
        text: str = APPLES,
        password: str = "correct horse",
        others: Sequence[str] = (),
        *,
        replace: bool = False,
        check: bool = False,
    ) -> Imported | None:
        with Balancer(shop) as self.balancer:
            asking = self.asking([*others, self.balancer.address], password)
            self.run = Import(asking, planned(text), "0f", self.progress.append)
            return self.run.run(replace=replace, check=check)

    def calls(self) -> list[str]:
        return [each["call"] for each in self.balancer.requests]


class WholeTests(ImportingTests):
    """All of it counts at once."""

    def test_parts(self) -> None:
        """All parts are there before they count, and the rest may go."""
        shop = Shop()
        count = STAGED_ITEMS_MAX + 3
        self.bring(shop, APPLES)

        outcome = self.bring(shop, table(count), replace=True)

        assert outcome is not None
        self.assertEqual((outcome.added, outcome.changed), (count, 0))
        self.assertEqual(len(shop.items), count)
        self.assertEqual(self.run.revision, outcome.revision)
        self.assertEqual(self.calls()[2:], [*["stage_items"] * 2, "import_items"])
        self.assertEqual(self.progress[-1], f"{count} of {count} items")
        self.assertEqual(
            shop.items["I1"],
            {"item": "I1", "name": "Item 1", "price": 100, "stock": 10},
        )

    def test_check(self) -> None:
        """Who only looks changes nothing."""
        shop = Shop()
        outcome = self.bring(shop, check=True)
        assert outcome is not None
        self.assertEqual((outcome.added, shop.items), (1, {}))

    def test_lost_connection(self) -> None:
        """What a lost connection leaves unknown is asked for again, and no part of it
        is sent twice."""
        shop = Shop({"ok": {"batch": "0f", "part": 0}}, None)
        shop.staged = {"0f": {0: []}}

        self.bring(shop)

        before = ["login", "list_items", "stage_items", "import_items"]
        self.assertEqual(self.calls(), [*before, "login", "import_items"])
        self.assertEqual(self.paused, [PAUSE_SECONDS])

    def test_dead_balancer(self) -> None:
        """Where one balancer is dead the next one is asked."""
        with Balancer(Shop()) as dead:
            pass
        shop = Shop()
        self.bring(shop, others=[dead.address])
        self.assertEqual(list(shop.items), ["A"])

    def test_told_to_wait(self) -> None:
        """A refusal that says when to come again is obeyed, and costs no patience."""
        wait = 2 * int(IMPORT_PATIENCE_SECONDS)
        self.bring(Shop(error("unavailable"), error("rate_limited", retry_after=wait)))

        self.assertEqual(self.paused, [PAUSE_SECONDS, float(wait), PAUSE_SECONDS])

    def test_refused(self) -> None:
        """What the inventory refuses has changed nothing."""
        refusal = "^it is too_large; nothing was imported$"
        with self.assertRaisesRegex(ToolError, refusal):
            self.bring(Shop(error("too_large")))

    def test_wrong_password(self) -> None:
        """A wrong password is not tried twice."""
        with self.assertRaisesRegex(ToolError, "the operator's password is refused"):
            self.bring(Shop(), password="wrong")
        self.assertEqual(self.paused, [])

    def test_gives_up(self) -> None:
        """Without any progress it ends, and says what is known of the catalogue."""
        staged = {"ok": {"batch": "0f", "part": 0}}
        for before, outcome in (
            ((), "nothing was imported"),
            ((staged,), "whether the file counts is unknown: import it once more"),
        ):
            self.paused.clear()
            shop = Shop(*before, *[error("timeout")] * 100)
            with self.assertRaisesRegex(ToolError, f"it is timeout; {outcome}$"):
                self.bring(shop)
            self.assertEqual(sum(self.paused), IMPORT_PATIENCE_SECONDS)

    def test_no_balancer(self) -> None:
        """What answers in another language is not taken for a balancer."""
        with self.assertRaisesRegex(ToolError, "what answered is no balancer"):
            self.bring(lambda request: {"error": "what?"})

    def test_first_catalogue(self) -> None:
        """The demo's items are there only until a catalogue is, and no item of a shop's
        own goes without being asked for."""
        demo = {"A": ("Item A", 100), "B": ("Item B", 250), "C": ("Item C", 999)}
        for text, left in (
            (APPLES.replace("A,", "K,"), ["K"]),
            ("id,price\nA,2.00\n", ["A", "B", "C"]),
        ):
            shop = Shop()
            for item, (name, price) in demo.items():
                shop.items[item] = {"name": name, "price": price, "stock": 7}
            self.bring(shop, text)
            self.assertEqual(sorted(shop.items), left)
        self.bring(shop, APPLES.replace("A,", "K,"))
        self.assertEqual(sorted(shop.items), ["A", "B", "C", "K"])


class OlderInventoryTests(ImportingTests):
    """One that is not upgraded yet takes items one by one."""

    def test_all_items_in_windows(self) -> None:
        """Every item is put once, under a key of its own, some at a time."""
        shop = Shop(older=True)
        count = IMPORT_WINDOW_ITEMS + 3

        self.assertIsNone(self.bring(shop, table(count)))

        self.assertEqual((len(shop.items), self.run.revision), (count, count))
        self.assertEqual(len(set(shop.keys)), count)
        self.assertEqual(self.progress[-1], f"{count} of {count} items were imported")

    def test_lost_connection(self) -> None:
        """What a lost connection leaves unknown is sent again under the same key."""
        self.bring(Shop(None, older=True))
        puts = [each for each in self.balancer.requests if each["call"] == "put_item"]
        self.assertEqual([put["key"] for put in puts], 2 * ["import-0f-0"])

    def test_many_refusals(self) -> None:
        """However many items are put off at once, it waits once."""
        late = [error("rate_limited", retry_after=7)] * 5
        shop = Shop(older=True)
        self.bring(shop)
        shop.before = [{"ok": {"revision": 1}}, *late]
        self.bring(shop, table(9))
        self.assertEqual(self.paused, [7.0, PAUSE_SECONDS])

    def test_stock_that_is_left_alone(self) -> None:
        """Without a stock a known item keeps its own, and a new one has none. What such
        an inventory does not know is left out."""
        shop = Shop(older=True)
        self.bring(shop)

        self.bring(shop, "id,name,price,category\nA,Dear,7.00,Fruit\nB,Birds,5.00,\n")

        dear = {"item": "A", "name": "Dear", "price": 700, "stock": 5}
        birds = {"item": "B", "name": "Birds", "price": 500, "stock": 0}
        self.assertEqual(shop.items, {"A": dear, "B": birds})

    def test_unknown_call(self) -> None:
        """Release 0.1.0 does not know how to leave a stock alone: that is said before
        anything has changed."""
        shop = Shop(error("bad_request"), older=True)
        shop.items["A"] = {"name": "Apples", "price": 1, "stock": 5}
        said = "item A: .* still being upgraded: .*; 0 of 10 items were imported"
        with self.assertRaisesRegex(ToolError, said):
            self.bring(shop, table(9) + "A,,2.00,\n")

    def test_hidden_items(self) -> None:
        """Such an inventory would put hidden items on sale, so it gets nothing."""
        shop = Shop(older=True)
        with self.assertRaisesRegex(ToolError, "hidden items; nothing was imported"):
            self.bring(shop, "id,name,price,hidden\nA,Apples,1.00,yes\n")
        self.assertEqual(shop.items, {})

    def test_replace(self) -> None:
        """Nothing is removed one by one."""
        with self.assertRaisesRegex(ToolError, "--replace .*; nothing was imported"):
            self.bring(Shop(older=True), replace=True)
