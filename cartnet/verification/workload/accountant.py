"""A workload client that starts invoice series, issues invoices and reads the books."""

from collections import Counter
from collections.abc import Iterable
from typing import Any, Final, override

from cartnet.verification.workload.caller import ClientContext, WorkloadClient
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME

THINK_TIME_FACTOR: Final = 2
"""The mean pause between the accountant's steps, as a multiple of a shopper's."""

PAGE_SIZES: Final = (7, 100)
"""The possible numbers of documents in one page of the journal."""


class Accountant(WorkloadClient):
    """Keeps the books while the other staff work. Never use it in a real shop.

    :ivar stopping: set this to stop after the current operation.
    """

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(f"{context.scope.prefix}accountant", context)
        self.stopping = False
        self._think_seconds = THINK_TIME_FACTOR * profile.think_seconds
        self._password = profile.operator_password
        self._has_places = profile.offers
        self._journal: dict[str, dict[str, Any]] = {}

    async def run(self) -> None:
        """Log in, then keep the books until ``stopping`` is set."""
        args = {"username": NAME, "password": self._password}
        login = await self.call(NAME, "login", args, anonymous=True, keep_retrying=True)
        if login.outcome != "ok":
            return
        self.session = login.response["session"]
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / self._think_seconds))
            chance = self.random.random()
            if chance < 0.1:
                await self._start_series()
            elif chance < 0.3:
                await self._check_report()
            else:
                await self._handle_order()

    async def _start_series(self) -> None:
        """Start an invoice series, sometimes with a prefix that was used before."""
        random = self.random
        args = {"prefix": f"R{random.randrange(6)}-", "first": random.choice((1, 99))}
        started = await self.call(
            NAME, "start_invoice_series", args, key=self.new_key()
        )
        if started.outcome == "ok":
            await self.maybe_reuse_key(started)

    async def _handle_order(self) -> None:
        """Issue or replace a random order's invoice, and read one of its documents."""
        found = await self.call(NAME, "find_orders")
        if found.outcome != "ok" or not found.response["orders"]:
            return
        order = self.random.choice(found.response["orders"])
        args = {"order": order["id"], "replace": self.random.random() < 0.5}
        issued = await self.call(NAME, "issue_invoice", args, key=self.new_key())
        if issued.outcome == "ok":
            is_replaced = args["replace"] and order.get("documents")
            self.tally.reached["an invoice was replaced"] += bool(is_replaced)
            await self.maybe_reuse_key(issued)
        if documents := order.get("documents"):
            document = self.random.choice(documents)["id"]
            args = {"order": order["id"], "document": document}
            read = await self.call(NAME, "get_document", args)
            self.tally.require(
                "B2 a document that an order has listed can be read",
                read.outcome != "refused",
                read,
            )

    async def _check_report(self) -> None:
        """Compare the tax report with the journal, unless the journal has grown."""
        before = await self._read_journal()
        report = await self.call(NAME, "get_tax_report")
        split = None
        if self._has_places:
            split = await self.call(NAME, "get_tax_report", {"by_place": True})
        after = await self._read_journal()
        if before is None or before != after or report.outcome != "ok":
            return
        parts = [
            {**entry, **part}
            for entry in before.values()
            if not entry.get("test")
            for part in entry["taxes"]
        ]
        self.tally.require(
            "B4 the tax report is the sum of the journal",
            _add_up(report.response["rows"]) == _add_up(parts)
            and not report.response["lost"]
            and not report.response["missing_numbers"],
            report,
            ", but the journal is ",
            before,
        )
        if split is not None and split.outcome == "ok":
            rows = split.response["rows"]
            self.tally.require(
                "C5 places add up to the unsplit tax report",
                _add_up(rows) == _add_up(report.response["rows"])
                and _add_up(rows, "tax_place") == _add_up(parts, "tax_place"),
                *(split, ", but the journal is ", before),
            )

    async def _read_journal(self) -> dict[str, dict[str, Any]] | None:
        """Return the journal's entries by number, or None if a call fails."""
        journal: dict[str, dict[str, Any]] = {}
        args = {"limit": self.random.choice(PAGE_SIZES)}
        while True:
            page = await self.call(NAME, "list_documents", args)
            if page.outcome != "ok" or self.stopping:
                return None
            journal |= {each["number"]: each for each in page.response["documents"]}
            if page.response["next"] is None:
                break
            args = {**args, "before": page.response["next"]}
        self.tally.require(
            "B2 the journal keeps every entry that it has shown",
            all(journal.get(number) == each for number, each in self._journal.items()),
            journal,
            ", but earlier it was ",
            self._journal,
        )
        self._journal = journal
        return journal

    @override
    def _different_arguments(self, operation: Operation) -> dict[str, Any]:
        if operation.call == "issue_invoice":
            return {**operation.args, "replace": not operation.args["replace"]}
        return {**operation.args, "first": operation.args["first"] + 1}


def _add_up(rows: Iterable[dict[str, Any]], *more: str) -> Counter[tuple[object, ...]]:
    """Sum net amounts and taxes by currency, region, rate and any more fields."""
    sums: Counter[tuple[object, ...]] = Counter()
    for row in rows:
        key = [
            row.get(name) for name in ("currency", "country", "region", "rate", *more)
        ]
        sums.update({(*key, part): row[part] for part in ("net", "tax")})
    return sums
