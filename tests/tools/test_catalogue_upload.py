"""Tests for uploading a catalogue to the inventory."""

from collections.abc import Callable, Sequence
from functools import partial

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import STAGED_ITEMS_MAX
from cartnet.importer import importer
from cartnet.importer.importer import (
    Progress,
)
from cartnet.importer.plan.report import Report
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.tools.line_client import LineTransport
from cartnet.tools.operator_client import (
    RETRY_PAUSE_SECONDS,
    STALL_SECONDS_MAX,
    OperatorClient,
    call_directly,
    run_blocking,
)
from tests.tools.balancers import FakeBalancer, FakeShop, error
from tests.tools.catalogue_files import APPLES, import_text, table

RESPONSE_SECONDS_MAX = 30.0
"""The timeout for each response, long enough to be reached only on failure."""

COMPARING = ["login", "list_items", "get_items"]
"""The calls that precede the upload of a few new items."""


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
    ) -> Report:
        with FakeBalancer(shop) as self.balancer:
            addresses = [*others, self.balancer.address]
            client = OperatorClient(
                LineTransport(addresses, RESPONSE_SECONDS_MAX),
                OperatorPassword(password),
                retries="always",
                pause=partial(call_directly, self.paused.append),
                monotonic=lambda: sum(self.paused),
            )
            running = import_text(
                client, text, self.progress.append, replace=replace, dry_run=check
            )
            try:
                result = run_blocking(running)
            finally:
                run_blocking(client.transport.close())
        self.revision = result.revision
        return result.report

    def calls(self) -> list[str]:
        return [each["call"] for each in self.balancer.requests]

    def test_parts(self) -> None:
        """All parts are staged first, and ``replace`` removes the other items."""
        shop = FakeShop()
        count = STAGED_ITEMS_MAX + 3
        self.upload(shop, APPLES)

        outcome = self.upload(shop, table(count), replace=True)

        self.assertEqual((outcome.added, outcome.changed), (count, 0))
        self.assertEqual(len(shop.items), count)
        self.assertEqual(self.revision, shop.revision)
        self.assertEqual(
            self.calls()[len(COMPARING) :], [*["stage_items"] * 2, "import_items"]
        )
        self.assertEqual(self.progress[-1], Progress("uploading", count, count))
        self.assertEqual(
            shop.items["I1"],
            {"item": "I1", "name": "Item 1", "price": 100, "stock": 10},
        )

    def test_check(self) -> None:
        """A dry run changes nothing."""
        shop = FakeShop()
        outcome = self.upload(shop, check=True)
        self.assertEqual((outcome.added, shop.items), (1, {}))

    def test_check_stages_nothing(self) -> None:
        self.upload(FakeShop(), "id,name,price,weight_grams\nA,A,1.00,9", check=True)

        self.assertEqual(self.calls(), COMPARING)

    def test_upgrade_is_not_waited_for(self) -> None:
        """It ends only when the administrator acts."""
        refusal = error("unavailable", upgrading=True)
        with self.assertRaisesRegex(ToolError, "nothing was imported$"):
            self.upload(FakeShop(refusal))
        self.assertEqual(self.paused, [])

    def test_lost_connection(self) -> None:
        """After a lost connection, only the unacknowledged request is retried."""
        shop = FakeShop({"ok": {"batch": "0f", "part": 0}}, None)
        shop.staged = {"0f-1": {0: []}}

        self.upload(shop)

        before = [*COMPARING, "stage_items", "import_items"]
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

    def test_overloaded_shop_is_not_waited_for_without_end(self) -> None:
        with self.assertRaisesRegex(ToolError, "it is overloaded; nothing was"):
            self.upload(FakeShop(*[error("overloaded", retry_after=9)] * 100))

        self.assertEqual(sum(self.paused), STALL_SECONDS_MAX)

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
        self.assertEqual(self.calls()[len(COMPARING) :], calls)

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
