"""Checks product reviews and marketing consent, and receives the requests for reviews.

For the manual:

:invariant O9: An acknowledged review exists exactly once, unless a restore has dropped
    it. It is erased only at the request of staff, or with its author.
:invariant O10: Once faults have ended, no anonymised order has a review or a consent.
:invariant O11: A request for a review goes only to the address of an order that has
    consent when the attempt begins. No order gets two, except after a restore.
:invariant O13: Once faults have ended, no order has a consent if its address was
    unsubscribed after its checkout. An earlier unsubscribe removes no consent.
:invariant C10: Each item's totals of ratings equal the sums of its published reviews.
    The count of uploads equals the number of uploaded reviews that have a row.
"""

from collections import Counter
from collections.abc import Iterator
from typing import Any, Final, NamedTuple, override

from twisted.python.monkey import MonkeyPatcher

from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.errors import Undelivered
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.orders.results import Order
from cartnet.shop.product_reviews import erasure_job
from cartnet.shop.product_reviews.requests import job
from cartnet.shop.unsubscribes import job as unsubscribe_job
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import Operation, OperationHistory
from cartnet.verification.workload.orders import ERASED_USER
from cartnet.verification.workload.reviewer import SUBSCRIBERS

PAUSE_SECONDS: Final = 0.5
"""The shortened pauses of the jobs, so that they work often amid a run's faults."""

DEFERRAL_PROBABILITY: Final = 0.2
"""The probability that the mail server is down when a request is sent."""


class _Request(NamedTuple):
    """A request for a review.

    :ivar began: the logical time at which the job began to read the order.
    """

    order: str
    email: str
    began: int


class SimulatedReviews:
    """Acts as the mail server for review requests, and checks the tables at rest.

    :ivar requests: the requests that the server has accepted.
    """

    def __init__(
        self, cluster: SimulatedCluster, history: OperationHistory, tally: Tally
    ) -> None:
        self.requests: list[_Request] = []
        self._cluster = cluster
        self._history = history
        self._tally = tally
        self._random = cluster.random("review requests")

    def add_to(self, patches: MonkeyPatcher) -> None:
        """Add patches that shorten a day to a second, and send the requests here."""
        patches.addPatch(erasure_job, "PASS_SECONDS", PAUSE_SECONDS)
        patches.addPatch(unsubscribe_job, "PASS_SECONDS", PAUSE_SECONDS)
        patches.addPatch(job, "IDLE_SECONDS", PAUSE_SECONDS)
        patches.addPatch(job, "RECHECK_SECONDS", 0.1)
        patches.addPatch(job, "DAY_SECONDS", 1)
        patches.addPatch(
            job, "after_failure", lambda _error, _at, now: (False, now + 1)
        )
        patches.addPatch(job, "ReviewRequestJob", self._make_job)

    def _make_job(self, context: JobContext, *_: object) -> _TimedJob:
        async def send(message: MailMessage, message_id: str) -> None:
            # The process may crash before the mail is accepted, or just afterwards.
            await pause(context.clock, self._random.expovariate(10))
            if self._random.random() < DEFERRAL_PROBABILITY:
                self._tally.faults["a review request was deferred"] += 1
                raise Undelivered("the server is down")
            self._tally.reached["a review was requested"] += 1
            self._tally.reached["a subscriber was asked"] += message.to in SUBSCRIBERS
            self.requests.append(timed.composed[message_id])
            await pause(context.clock, self._random.expovariate(10))

        timed = _TimedJob(context, send, "shop@shop.example")
        timed.history, timed.composed = self._history, {}
        return timed

    def unerased(self) -> str | None:
        """Name the anonymised orders that still have a review, if there are any."""
        anonymised = {order for order, _ in self._anonymised()}
        reviewing = {order for (order,) in self._select("order_id")}
        return ", ".join(sorted(anonymised & reviewing)) or None

    def unswept(self) -> str | None:
        """Name the orders that still have a voided consent, if there are any."""
        consenting = self._find_consenting()
        void = {
            checkout.response["id"]
            for checkout in self._calls("checkout", "ok")
            if checkout.response["id"] in consenting
            for each in self._unsubscribes_of(checkout)
            if each.outcome == "ok" and _precedes(checkout, each)
        }
        return ", ".join(sorted(void)) or None

    def check(self) -> None:
        """Compare the operations with the tables and the requests.

        :raises GuaranteeViolation: a check failed.
        """
        self._check_reviews()
        self._check_totals()
        self._check_uploads()
        self.check_requests()
        self._check_unsubscribes()
        consenting = [
            order
            for order, contact in self._anonymised()
            if "consent" in (contact or "")
        ]
        review = self.unerased()
        self._tally.require(
            "O10 no anonymised order has a review or a consent",
            not consenting and review is None,
            consenting,
            " ",
            review,
        )

    def _check_reviews(self) -> None:
        rows = self._select("review, status, order_id, item, rating, text")
        for submitted in self._calls("submit_product_review", "ok"):
            args, review = submitted.args, submitted.response["id"]
            content = tuple(args[name] for name in ("order", "item", "rating", "text"))
            found = [row for row in rows if row[0] == review or row[2:] == content]
            is_erased = [row[1:] for row in found] == [("erased", None, "", 0, None)]
            self._tally.reached["a review was erased"] += is_erased
            self._tally.require(
                "O9 an acknowledged review exists once, unless it was erased",
                self._may_be_erased(review, args["order"])
                if is_erased
                else [(row[0], row[2:]) for row in found] == [(review, content)],
                *(submitted, " is stored as ", found),
            )

    def _may_be_erased(self, review: str, order: str) -> bool:
        checkouts = self._calls("checkout", "ok")
        contact = next(
            e.args["contact"] for e in checkouts if e.response["id"] == order
        )
        return any(each.args == contact for each in self._calls("erase_guest")) or any(
            (each.args["review"], each.args.get("status")) == (review, "erased")
            for each in self._calls("change_product_review")
        )

    def _check_totals(self) -> None:
        expected: dict[str, tuple[int, int]] = {}
        for status, item, rating in self._select("status, item, rating"):
            if status == "published":
                count, stars = expected.get(item, (0, 0))
                expected[item] = count + 1, stars + rating
        sql = "SELECT item, reviews, stars FROM item_ratings WHERE reviews OR stars"
        stored = {row[0]: row[1:] for row in self._inventory().execute(sql)}
        self._tally.reached["a product had a rating"] += bool(expected)
        self._tally.require(
            "C10 an item's totals equal its published reviews",
            stored == expected,
            *(stored, " != ", expected),
        )

    def _check_uploads(self) -> None:
        # Erasing clears `imported`, but only an uploaded review's id has a dash.
        rows = sum("-" in review for (review,) in self._select("review"))
        sql = "SELECT reviews FROM review_uploads"
        counted = sum(count for (count,) in self._inventory().execute(sql))
        self._tally.require(
            "C10 the count of uploads equals the uploaded reviews",
            counted == rows,
            *(counted, " != ", rows),
        )

    def _check_unsubscribes(self) -> None:
        void = self.unswept()
        self._tally.require("O13 an unsubscribe removes consents", void is None, void)
        consenting = self._find_consenting()
        # A retry can arrive late, so only the record tells which unsubscribe came last.
        sql = "SELECT email, last_number FROM unsubscribes"
        last_numbers = dict(self._inventory().execute(sql).fetchall())
        for checkout in self._calls("checkout", "ok"):
            email = checkout.args.get("contact", {}).get("email")
            if (
                email in SUBSCRIBERS
                and "marketing_consent" in checkout.args
                and checkout.response["number"] > last_numbers.get(email, 0)
                and not self._may_be_readdressed(checkout.response["id"])
            ):
                self._tally.reached["a customer consented anew"] += (
                    email in last_numbers
                )
                self._tally.require(
                    "O13 a later consent stays",
                    checkout.response["id"] in consenting,
                    checkout,
                )

    def _may_be_readdressed(self, order: str) -> bool:
        """Return whether staff may have changed an order's email address.

        Such a change removes the order's marketing consent.
        """
        return any(
            each.args["order"] == order and "email" in each.args.get("contact", ())
            for outcome in ("ok", "unknown")
            for each in self._calls("correct_order", outcome)
        )

    def _unsubscribes_of(self, checkout: Operation) -> list[Operation]:
        email = checkout.args.get("contact", {}).get("email")
        calls = self._calls("unsubscribe_customer")
        return [each for each in calls if each.args["email"] == email]

    def _find_consenting(self) -> set[str]:
        sql = "SELECT order_id FROM orders WHERE contact LIKE '%marketing_consent%'"
        return {
            order
            for shard in self._cluster.topology.shards
            for (order,) in self._cluster.plain_cursor(shard.names[0]).execute(sql)
        }

    def check_requests(self) -> None:
        """Check the requests that have been accepted so far."""
        for order, email, began in self.requests:
            checkout = self._find_consent(order, email)
            ended = [
                each
                for each in (self._ends_of_consent(order, checkout) if checkout else ())
                if (each.returned or began) < began
            ]
            self._tally.require(
                "O11 a request goes only to an order with consent",
                checkout is not None and not ended,
                *(email, " was asked about ", order, " at ", began),
                *(", after ", [*map(str, ended)]),
            )
        counts = Counter((each.order, each.email) for each in self.requests)
        repeated = [order for order, count in counts.items() if count > 1]
        self._tally.require("O11 no order gets two requests", not repeated, repeated)

    def _find_consent(self, order: str, email: str) -> Operation | None:
        """Return the checkout that gave an order its consent, if there is one.

        If no checkout has returned the order, one without a response stands in.
        """
        checkouts = [
            each
            for each in self._calls("checkout")
            if each.args.get("contact", {}).get("email") == email
        ]
        own = [each for each in checkouts if (each.response or {}).get("id") == order]
        candidates = own or [each for each in checkouts if each.response is None]
        return next((e for e in candidates if "marketing_consent" in e.args), None)

    def _ends_of_consent(self, order: str, checkout: Operation) -> Iterator[Operation]:
        """Yield the acknowledged calls that left an order without its consent.

        An unsubscribe counts only if it began after the checkout had succeeded.
        """
        for each in self._calls("correct_order", "ok"):
            is_objection = "marketing_consent" in each.args.get("remove", ())
            is_readdressed = "email" in each.args.get("contact", ())
            if each.args["order"] == order and (is_objection or is_readdressed):
                yield each
        for each in self._calls("erase_guest", "ok"):
            if each.args["email"] == checkout.args["contact"]["email"]:
                yield each
        for each in self._unsubscribes_of(checkout):
            if each.outcome == checkout.outcome == "ok" and _precedes(checkout, each):
                yield each

    def _calls(self, call: str, outcome: str | None = None) -> list[Operation]:
        return [
            each
            for each in self._history.operations
            if each.call == call and outcome in (None, each.outcome)
        ]

    def _anonymised(self) -> Iterator[Any]:
        sql = "SELECT order_id, contact FROM orders WHERE username = ?"
        for shard in self._cluster.topology.shards:
            cursor = self._cluster.plain_cursor(shard.names[0])
            yield from cursor.execute(sql, (ERASED_USER,))

    def _select(self, columns: str) -> list[Any]:
        sql = f"SELECT {columns} FROM product_reviews"  # noqa: S608
        return list(self._inventory().execute(sql))

    def _inventory(self) -> Any:
        return self._cluster.plain_cursor(self._cluster.topology.inventory.names[0])


def _precedes(first: Operation, second: Operation) -> bool:
    return first.returned is not None and first.returned < second.invoked


class _TimedJob(job.ReviewRequestJob):
    """Notes when it begins to read each order, and needs no public URL."""

    history: OperationHistory
    composed: dict[str, _Request]

    @override
    def _can_send(self) -> bool:
        return True

    @override
    async def _compose(
        self, shard: Client, order_id: str, until: int
    ) -> tuple[Order, MailMessage] | None:
        began = self.history.tick()
        composed = await super()._compose(shard, order_id, until)
        if composed is not None:
            _, message = composed
            request = _Request(order_id, message.to, began)
            self.composed[job.make_message_id(order_id)] = request
        return composed
