"""Tests for uploading a catalogue to the inventory."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import closing

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import STAGED_ITEMS_MAX
from cartnet.importer import importer
from cartnet.importer.importer import (
    Progress,
)
from cartnet.importer.plan.report import Report
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.tools.catalogue_upload import (
    IMPORT_WINDOW_ITEMS,
)
from cartnet.tools.line_client import LineConnection
from cartnet.tools.operator_client import (
    RETRY_PAUSE_SECONDS,
    STALL_SECONDS_MAX,
    OperatorClient,
)
from tests.tools.balancers import FakeBalancer, FakeShop, error
from tests.tools.catalogue_files import APPLES, import_text, table

RESPONSE_SECONDS_MAX = 30.0
"""The timeout for each response, long enough to be reached only on failure."""


class UploadTests(SynchronousTestCase):
    """Runs imports against a fake balancer, over real sockets."""

    def setUp(self) -> None:
        self.paused: list[float] = []
        self.progress: list[Progress] = []

    def upload(
        self,
        shop: Callable[..., object],
        text: str = APPLES,
        password: str = "correct horse",
        others: Sequence[str] = (),
        *,
        replace: bool = False,
        check: bool = False,
    ) -> Report | None:
        with FakeBalancer(shop) as self.balancer:
            client = OperatorClient(
                addresses=[*others, self.balancer.address],
                connect=lambda address: LineConnection(address, RESPONSE_SECONDS_MAX),
                password=OperatorPassword(password),
                sleep=self.paused.append,
                monotonic=lambda: sum(self.paused),
            )
            with closing(client):
                result, is_one_by_one = import_text(
                    client, text, self.progress.append, replace=replace, dry_run=check
                )
        self.revision = result.revision
        return None if is_one_by_one else result.report

    def calls(self) -> list[str]:
        return [each["call"] for each in self.balancer.requests]


class AtomicImportTests(UploadTests):
    """Atomic imports."""

    def test_parts(self) -> None:
        """All parts are staged first, and ``replace`` removes the other items."""
        shop = FakeShop()
        count = STAGED_ITEMS_MAX + 3
        self.upload(shop, APPLES)

        outcome = self.upload(shop, table(count), replace=True)

        assert outcome is not None
        self.assertEqual((outcome.added, outcome.changed), (count, 0))
        self.assertEqual(len(shop.items), count)
        self.assertEqual(self.revision, shop.revision)
        self.assertEqual(self.calls()[3:], [*["stage_items"] * 2, "import_items"])
        self.assertEqual(self.progress[-1], Progress("uploading", count, count))
        self.assertEqual(
            shop.items["I1"],
            {"item": "I1", "name": "Item 1", "price": 100, "stock": 10},
        )

    def test_check(self) -> None:
        """A dry run changes nothing."""
        shop = FakeShop()
        outcome = self.upload(shop, check=True)
        assert outcome is not None
        self.assertEqual((outcome.added, shop.items), (1, {}))

    def test_check_stages_nothing(self) -> None:
        """Staging a weight would shut out older releases."""
        self.upload(FakeShop(), "id,name,price,weight_grams\nA,A,1,9", check=True)

        self.assertEqual(self.calls(), ["login", "list_sales", "list_items"])

    def test_weights_are_left_out_during_an_upgrade(self) -> None:
        """The rest of the file is still imported atomically."""
        shop = FakeShop(error("unavailable", upgrading=True))

        outcome = self.upload(
            shop, "id,name,price,category,weight_grams\nA,A,1,Fruit,9"
        )

        self.assertIsNotNone(outcome)
        self.assertEqual(shop.items["A"]["category"], "Fruit")
        self.assertNotIn("weight_grams", shop.items["A"])

    def test_lost_connection(self) -> None:
        """After a lost connection, only the unacknowledged request is retried."""
        shop = FakeShop({"ok": {"batch": "0f", "part": 0}}, None)
        shop.staged = {"0f-1": {0: []}}

        self.upload(shop)

        before = ["login", "list_sales", "list_items", "stage_items", "import_items"]
        self.assertEqual(self.calls(), [*before, "login", "import_items"])
        self.assertEqual(self.paused, [RETRY_PAUSE_SECONDS])

    def test_dead_balancer(self) -> None:
        """If one balancer is down, the next one is tried."""
        with FakeBalancer(FakeShop()) as dead:
            pass
        shop = FakeShop()
        self.upload(shop, others=[dead.address])
        self.assertEqual(list(shop.items), ["A"])

    def test_retry_after_is_obeyed(self) -> None:
        """``retry_after`` is obeyed, and does not count towards the timeout."""
        wait = 2 * int(STALL_SECONDS_MAX)
        self.upload(
            FakeShop(error("unavailable"), error("rate_limited", retry_after=wait))
        )

        self.assertEqual(
            self.paused, [RETRY_PAUSE_SECONDS, float(wait), RETRY_PAUSE_SECONDS]
        )

    def test_refused(self) -> None:
        """If the inventory rejects the import, the error says that nothing changed."""
        refusal = "^it is too_large; nothing was imported$"
        with self.assertRaisesRegex(ToolError, refusal):
            self.upload(FakeShop(error("too_large")))

    def test_wrong_password(self) -> None:
        """A wrong password is not retried."""
        with self.assertRaisesRegex(ToolError, "the operator's password was rejected"):
            self.upload(FakeShop(), password="wrong")
        self.assertEqual(self.paused, [])

    def test_times_out_without_progress(self) -> None:
        """A stalled import times out, and says whether it may have been applied."""
        staged = {"ok": {"batch": "0f", "part": 0}}
        for before, outcome in (
            ((), "nothing was imported"),
            ((staged,), "the import may or may not have happened: run it again"),
        ):
            self.paused.clear()
            shop = FakeShop(*before, *[error("timeout")] * 100)
            with self.assertRaisesRegex(ToolError, f"it is timeout; {outcome}$"):
                self.upload(shop)
            self.assertEqual(sum(self.paused), STALL_SECONDS_MAX)

    def test_no_balancer(self) -> None:
        """A server that uses another protocol is reported as not being a balancer."""
        with self.assertRaisesRegex(ToolError, "the server is not a cartnet balancer"):
            self.upload(lambda request: {"error": "what?"})

    def test_interrupt_cancels_the_job(self) -> None:
        """Ctrl-C frees the shop for the next import at once."""

        class Interrupting(list[Progress]):
            def append(self, progress: Progress) -> None:
                if progress.step == "uploading":
                    raise KeyboardInterrupt

        self.progress = Interrupting()
        self.patch(importer, "SMALL_CATALOGUE_ITEMS_MAX", 0)
        with self.assertRaises(KeyboardInterrupt):
            self.upload(FakeShop(*[{"ok": {}}] * 3))
        calls = ["begin_import", "add_import_items", "cancel_import"]
        self.assertEqual(self.calls()[3:], calls)

    def test_first_catalogue(self) -> None:
        """The first import replaces the demo items, but never a shop's own items."""
        demo = {"A": ("Item A", 100), "B": ("Item B", 250), "C": ("Item C", 999)}
        for text, left in (
            (APPLES.replace("A,", "K,"), ["K"]),
            (APPLES, ["A", "B", "C"]),
            ("id,price\nA,2.00\n", ["A", "B", "C"]),
        ):
            shop = FakeShop()
            for item, (name, price) in demo.items():
                shop.items[item] = {"name": name, "price": price, "stock": 7}
            self.upload(shop, text)
            self.assertEqual(sorted(shop.items), left)
        self.upload(shop, APPLES.replace("A,", "K,"))
        self.assertEqual(sorted(shop.items), ["A", "B", "C", "K"])


class OlderInventoryTests(UploadTests):
    """An inventory that is not yet upgraded receives the items one by one."""

    def test_all_items_in_windows(self) -> None:
        """Items are sent in batches, each once and with its own idempotency key."""
        shop = FakeShop(older=True)
        count = IMPORT_WINDOW_ITEMS + 3

        self.assertIsNone(self.upload(shop, table(count)))

        self.assertEqual((len(shop.items), self.revision), (count, count))
        self.assertEqual(len(set(shop.keys)), count)
        self.assertEqual(self.progress[-1], Progress("uploading", count, count))

    def test_lost_connection(self) -> None:
        """After a lost connection, an item is resent with the same idempotency key."""
        self.upload(FakeShop(None, older=True))
        puts = [each for each in self.balancer.requests if each["call"] == "put_item"]
        self.assertEqual([put["key"] for put in puts], 2 * ["import-0f-0"])

    def test_many_refusals(self) -> None:
        """Several rate-limited items in one batch cause only one wait."""
        late = [error("rate_limited", retry_after=7)] * 5
        shop = FakeShop(older=True)
        self.upload(shop)
        shop.before = [{"ok": {"revision": 1}}, *late]
        self.upload(shop, table(9))
        self.assertEqual(self.paused, [7.0, RETRY_PAUSE_SECONDS])

    def test_stock_that_is_left_alone(self) -> None:
        """An empty stock cell keeps the old stock, or means 0 for a new item."""
        shop = FakeShop(older=True)
        self.upload(shop)

        self.upload(shop, "id,name,price,category\nA,Dear,7.00,Fruit\nB,Birds,5.00,\n")

        dear = {"item": "A", "name": "Dear", "price": 700, "stock": 5}
        birds = {"item": "B", "name": "Birds", "price": 500, "stock": 0}
        self.assertEqual(shop.items, {"A": dear, "B": birds})

    def test_unknown_call(self) -> None:
        """A partial update, which 0.1.0 lacks, fails before anything changes."""
        shop = FakeShop(error("bad_request"), older=True)
        shop.items["A"] = {"name": "Apples", "price": 1, "stock": 5}
        message = "item A: .* still being upgraded: .*; 0 of 10 items were imported"
        with self.assertRaisesRegex(ToolError, message):
            self.upload(shop, table(9) + "A,,2.00,\n")

    def test_upgrade_is_recognised_by_detail_or_old_message(self) -> None:
        """If staging is rejected during an upgrade, the items go one by one."""
        by_message = error("unavailable")
        by_message["error"]["message"] = "it is still being upgraded"
        for rejection in (error("unavailable", upgrading=True), by_message):
            shop = FakeShop(rejection, older=True)
            shop.knows_list_items = True

            self.assertIsNone(self.upload(shop))

            self.assertEqual((list(shop.items), self.paused), (["A"], []))

    def test_hidden_items(self) -> None:
        """Hidden items fail the import, because an old inventory would sell them."""
        shop = FakeShop(older=True)
        with self.assertRaisesRegex(ToolError, "hidden items; nothing was imported"):
            self.upload(shop, "id,name,price,hidden\nA,Apples,1.00,yes\n")
        self.assertEqual(shop.items, {})

    def test_replace(self) -> None:
        """``--replace`` is rejected, because an old inventory does not support it."""
        with self.assertRaisesRegex(ToolError, "--replace .*; nothing was imported"):
            self.upload(FakeShop(older=True), replace=True)
