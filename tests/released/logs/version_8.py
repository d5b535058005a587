"""Random commands of format version 8: the books, disputes, withdrawals and more."""

import json
from datetime import UTC, datetime

from msgspec.structs import replace

from tests.released.logs.customers import Customers
from tests.released.logs.groups import ITEMS
from tests.released.logs.staff import Staff


class Version8Staff(Staff):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.change_products: 3, self.keep_books: 6, self.alert: 1}
        return actions

    def change_products(self):
        groups, commands = self._groups, self._commands
        ids = tuple(groups.random.sample([*ITEMS, "unknown"], 2))
        fields = groups.some(
            0.4,
            title=("Shirt", ""),
            brand=("Acme",),
            description_markdown=("**Grün**",),
            quantity_change=(5, -1),
        )
        more = groups.some(0.15, add=(ids[:1],), remove=(("C",), ("unknown",)))
        change = commands.SharedChange(ids=ids, **fields)
        self._keyed(commands.ChangeItems, (change,), **more)
        if groups.chance(0.1):
            many = commands.SharedChange(ids=tuple(map(str, range(5000))), price=1)
            self._keyed(commands.ChangeItems, (many,))
        self._keyed(commands.UsePictureCopy, "https://shop.example/a.jpg", "a.gif", ids)
        old = groups.pick("/a", "/b", "/c", "/d")
        self._keyed(commands.PutRedirects, ((old, old, "/items/A"),))
        if groups.chance(0.3):
            self._keyed(commands.RemoveRedirect, "/a")
        if groups.chance(0.1):
            self._keyed(commands.ClearRedirects)

    def keep_books(self):
        """Do a round of the job that numbers documents."""
        groups, commands = self._groups, self._commands
        rules = groups.module("shop.books.shard_rules")
        results = groups.module("shop.books.results")
        tables = groups.all["shard"].release.tables
        today = str(datetime.fromtimestamp(groups.time, UTC).date())
        if groups.chance(0.3):
            prefix = groups.pick("R-", "R-1", "", "1-", groups.unique("S") + "-")
            self._keyed(commands.StartInvoiceSeries, prefix, groups.pick(1, 500))
        for order in rules.legacy_orders(tables)[-3:]:
            groups.shard(commands.StoreLegacyDocuments(order, "DE", None, ("US",)))
        entries = tuple(
            replace(each, date=today) if each.series == "legacy" else each
            for each in rules.list_tasks(tables).entries
        )
        if not entries:
            return
        numbered = groups.inventory(commands.NumberDocuments(today, entries, True))
        seller = results.Issuer("Teehaus", "Gasse 1", country="DE")
        letterhead = results.Letterhead(seller, "de", "UTC", "Thanks", "Export")
        group_id = rules.count(tables).group_id
        groups.shard(commands.FinishDocuments(group_id, numbered.numbers, letterhead))
        mail = entries[0].order, entries[0].id
        groups.inventory(commands.DeferDocumentMail(*mail, "full", groups.time, False))
        if groups.chance(0.3):
            groups.inventory(commands.RemoveDocumentMail(*mail))
            groups.shard(commands.EraseBuyers("2999-01-01"))
            kept = rules.list_entries(tables, None).entries[1:]
            groups.inventory(commands.ReconcileLedger(group_id, 10**6, kept))

    def alert(self):
        groups, commands = self._groups, self._commands
        alert = commands.AlertRow("disk", groups.pick("a", "b"), "Full", None, 5)
        groups.inventory(commands.ReplaceAlerts(groups.pick((alert,), ())))
        for place in range(groups.pick(1, 12)):
            groups.inventory(commands.CountMail("mail to customers", place, "box"))
        groups.inventory(commands.RemoveStaff("ann", groups.pick(4, 5)))
        groups.directory(commands.ReassignShard("regular1", "s2", False))


class Version8Customers(Customers):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.amend_order: 12, self.dispute: 6, self.withdraw: 3}
        return actions

    def _begin_checkout(self, session):
        limit = self._groups.some(0.1, unpaid_max=(2, 50))
        return replace(super()._begin_checkout(session), **limit)

    def amend_order(self):
        groups, commands = self._groups, self._commands
        user, order = groups.pick(*self._orders[-6:])
        tables = groups.all["shard"].release.tables
        row = groups.module("shop.orders.rules").by_id(tables, order.id)
        digest = groups.module("shop.orders.contacts").digest(row.contact)
        match groups.random.randrange(8):
            case 0:
                for each in (order, order, order, groups.pick(*self._orders)[1]):
                    self._by_staff(commands.IssueInvoice, each, groups.chance(0.8))
            case 1:
                email = groups.pick("ann@example.org", "anne@example.org")
                changed = {"name": "Anne", "email": email, "vat_id": "DE123456789"}
                moved = {"name": "Anne", "line1": "Rue 1", "country": "FR"}
                changed |= groups.some(0.3, postal_address=(moved,))
                contact = json.dumps(json.loads(row.contact or "{}") | changed)
                correction = "hash", groups.pick(digest, digest, ""), contact
                self._by_staff(commands.CorrectOrder, order, *correction, "anne", "key")
            case 2:
                for _ in range(groups.pick(1, 3)):
                    self._by_staff(commands.NoteOrder, order, "Ann called")
            case 3:
                self._by_staff(commands.MarkOrder, order, "shipped", note="For Ann")
                groups.shard(commands.EraseGuestOrder(order.id, digest))
                self._by_staff(commands.IssueInvoice, order, True)
                same = "hash", digest, row.contact or "{}", "ann", "key"
                self._by_staff(commands.CorrectOrder, order, *same)
            case 4:
                parcel = "shipped", groups.unique("T")
                self._by_staff(commands.MarkOrder, order, *parcel, another_parcel=True)
            case 5:
                session = self._sessions.get(user)
                self._apply(commands.CancelOrder(session, None, order.id, to_cart=True))
            case 6:
                page = "cs_1", "https://pay.example/", groups.time + 1800
                groups.shard(commands.OpenPaymentSession(order.id, 1, *page))
                for has_failed in (False, groups.chance(0.5)):
                    self._apply(commands.UpdateClearing(order.id, "cs_1", has_failed))
            case _:
                name = groups.unique("moved")
                groups.shard(commands.RaiseEpoch(0))
                groups.shard(commands.CreateAccount(name, "hash", None))
                groups.shard(commands.ReleaseName(name, groups.time))

    def dispute(self):
        """Take a dispute, or a refund from the dashboard, through its states."""
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        amount = groups.pick(order.total, order.total, order.total - 3)
        if groups.chance(0.3):
            reference = groups.unique("re_")
            for outcome in ("pending", groups.pick("succeeded", "failed")):
                report = order.id, amount, outcome, None, reference
                self._apply(commands.UpdateRefund(*report))
                self._by_staff(commands.MarkOrder, order, "shipped")
            return
        dispute, previous = groups.unique("dp_"), None
        for status in ("open", *groups.pick((), ("won",), ("lost",), ("lost", "won"))):
            report = order.id, dispute, amount, status, previous
            self._apply(commands.UpdateDispute(*report))
            previous = status
            self.refund()
        groups.inventory(commands.DisputeUnmatchedPayment(order.id, "pi_2", True))

    def withdraw(self):
        groups, commands = self._groups, self._commands
        outcome = groups.module("shop.withdrawals.results").Outcome
        _, order = groups.pick(*self._orders[-4:])
        for _ in range(groups.pick(1, 1, 6)):
            name = groups.unique("withdrawal")
            more = groups.some(
                0.6,
                order=(order.id,),
                access_key=(order.access_key, order.access_key, "wrong"),
                is_held_back=(True, False),
            )
            statement = "box", "Ann", "ann@example.org", "No. 1001"
            groups.shard(commands.StoreWithdrawal(name, *statement, **more))
        if groups.chance(0.5):
            groups.shard(commands.ResolveWithdrawal(name, "Refunded", "boss"))
        for task in ("acknowledge", "notify", "match", "erase"):
            result = groups.pick(outcome(), outcome("full", 60), outcome("unknown"))
            groups.shard(commands.FinishWithdrawalTask(name, task, result))
