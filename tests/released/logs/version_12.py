"""Random commands of format version 12: delays, late payments and open exchanges."""

from tests.released.logs.groups import ITEMS
from tests.released.logs.version_11 import (
    DATES,
    ENGRAVED,
    Version11Customers,
    Version11Staff,
)

REFERENCES = ("Transfer 1", "Transfer 1", " transfer  1", "Transfer 2", "cash")


class Version12Staff(Version11Staff):
    def _save(self, settings, **more):
        settings |= self._groups.some(
            0.3,
            filter_options=(["Größe", "Colour"],),
            swatches=([{"value": "Navy", "colour": "#00008b"}],),
            mail_texts=({"confirmed": "Danke!", "shipped": "Enjoy"},),
        )
        super()._save(settings, **more)


class Version12Customers(Version11Customers):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.delay_preorder: 3, self.correct_texts: 5}
            actions |= {self.pay_late: 4, self.undo_exchange: 4}
            actions |= {self.erase_cart_texts: 2}
        return actions

    def _row(self, order):
        tables = self._groups.all["shard"].release.tables
        return self._groups.module("shop.orders.rules").by_id(tables, order.id)

    def _digest(self, order):
        contacts = self._groups.module("shop.orders.contacts")
        return contacts.digest(self._row(order).contact)

    def _order_as_guest(self, **quantities):
        """Check out as a new guest. Return the session, and the order if placed."""
        groups, commands = self._groups, self._commands
        user, session = groups.unique("~guest"), groups.unique("session")
        groups.shard(commands.CreateGuest(user, session))
        for item, quantity in quantities.items():
            groups.shard(commands.AddToCart(session, groups.key(), item, quantity))
        return session, self._finish(user, groups.shard(self._begin_checkout(session)))

    def _set_dates(self, items, date):
        change = self._commands.SharedChange(ids=items, preorder_date=date)
        self._groups.inventory(
            self._commands.ChangeItems(None, None, (change,), by="boss")
        )

    def delay_preorder(self):
        """Announce new dates for a pre-order, and invoice it in advance."""
        groups, commands = self._groups, self._commands
        items = ITEMS[:2]
        self._set_dates(items, DATES[0])
        _, order = self._order_as_guest(**dict.fromkeys(items, 1))
        self._set_dates(items, "")
        if order is None:
            return
        for _ in range(groups.pick(1, 3, 10)):
            delay = groups.pick(*ITEMS[:3]), groups.pick(*DATES, "2027-05-31"), "boss"
            note = groups.some(0.5, note=("Der Ofen ist kaputt.",))
            groups.shard(commands.AnnounceDelay(order.id, *delay, **note))
        groups.shard(commands.AnnounceDelay("unknown", *delay))
        if groups.chance(0.8):
            self._pay(order)
        self._by_staff(commands.IssueInvoice, order, groups.chance(0.5))

    def correct_texts(self):
        """Correct a line's texts, sometimes together with the contact."""
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        if groups.chance(0.2):
            self._by_staff(commands.MarkOrder, order, "shipped")
        for _ in range(groups.pick(1, 3)):
            item = groups.pick(*[line.item for line in order.lines] * 4, "unknown")
            lines = (commands.CorrectedLine(item, self._texts()),)
            stored = self._row(order).contact or "{}"
            contact = groups.pick(stored, stored, stored.replace("Ann", "Anne"))
            correction = "hash", self._digest(order), contact, "ann", "key"
            self._by_staff(commands.CorrectOrder, order, *correction, lines=lines)

    def _confirm(self, order, by, **more):
        groups = self._groups
        payment = order.id, order.total, groups.pick(*REFERENCES)
        self._apply(
            self._commands.ConfirmPayment(
                None, groups.key(), *payment, by=by, by_kind="token", **more
            )
        )

    def pay_late(self):
        """Report a transfer for a cancelled order whose successor is already paid."""
        groups, commands = self._groups, self._commands
        order = self._enter(commands.BeginStaffOrder)
        if order is None:
            return
        self._by_staff(commands.CancelOrder, order)
        total = groups.pick(None, None, order.total)
        successor = self._enter(
            commands.BeginFollowUp, total=total, copied_from=order.id, replaces=True
        )
        if successor is None:
            return
        self._confirm(successor, groups.pick("boss", "boss", "bank"))
        self._confirm(order, "bank", **groups.some(0.1, another_payment=(True,)))
        tables = groups.all["shard"].release.tables
        for move in groups.module("shop.refunds.moves").find_unfinished(tables):
            groups.shard(move)
        if groups.chance(0.5):
            self._by_staff(commands.MovePayment, order, successor.number)
        self._confirm(order, "bank", **groups.some(0.5, another_payment=(True,)))

    def undo_exchange(self):
        """Cancel one order of an exchange, then try to ship and erase the free one."""
        groups, commands = self._groups, self._commands
        original = self._enter(commands.BeginStaffOrder, total=900)
        if original is None:
            return
        self._by_staff(commands.MarkOrder, original, "shipped")
        returned = (commands.RequestedLine(ENGRAVED, 1),)
        free = self._enter(
            commands.BeginFollowUp,
            total=0,
            is_handed_over=False,
            copied_from=original.id,
            returned=returned,
        )
        if free is None:
            return
        self._by_staff(commands.CancelOrder, groups.pick(original, original, free))
        reason = groups.pick('"original_refunded"', '"refund_missing"')
        for _ in range(2):
            self._by_staff(commands.ShipOrder, free)
            groups.shard(commands.EraseGuestOrder(free.id, self._digest(free)))
            meta = (("exchange_settled", reason),)
            self._by_staff(commands.AnnotateOrder, free, None, meta)

    def erase_cart_texts(self):
        """Erase the order of a guest who has left a text in the cart."""
        groups, commands = self._groups, self._commands
        session, order = self._order_as_guest(A=1)
        if order is None:
            return
        groups.shard(commands.AddToCart(session, groups.key(), ENGRAVED, 1, text="Ann"))
        self._pay(order)
        self._by_staff(commands.MarkOrder, order, "shipped")
        groups.shard(commands.EraseGuestOrder(order.id, self._digest(order)))
