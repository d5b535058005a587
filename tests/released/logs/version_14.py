"""Random commands of format version 14: swaps, additions, unsubscribes and visits."""

import json
from datetime import UTC, datetime

from msgspec.structs import replace

from tests.released.logs.groups import ITEMS
from tests.released.logs.version_11 import DATES, ENGRAVED
from tests.released.logs.version_13 import Version13Customers, Version13Staff

CLASSES = ("Bulky", "Cold", "")
EMAILS = ("ann@example.org", "bob@example.org")
SIZES = ("sock-s", "sock-m")
SOURCES = ('{"name":"google","medium":"cpc","campaign":"Tee"}', '{"name":"direct"}')

_PARCEL = {"id": "post", "name": "Post", "price": 500, "countries": ["*"]}
_SURCHARGES = [
    {"class": "Bulky", "amount": 900},
    {"class": "Cold", "amount": 150, "per_unit": True},
]
_METHODS = (
    [{**_PARCEL, "min_days": 2, "max_days": 4, "surcharges": _SURCHARGES}],
    [{**_PARCEL, "min_days": 1, "max_days": 1, "excluded_classes": ["Bulky"]}],
    [
        {**_PARCEL, "only_classes": ["Cold"]},
        {**_PARCEL, "id": "freight", "required_classes": ["Bulky"]},
    ],
)


class Version14Staff(Version13Staff):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.unsubscribe: 2, self.count_visits: 2}
            actions |= {self.send_daily_mail: 2, self.remove_uploaded_reviews: 0.5}
            actions |= {self.describe_items: 2}
        return actions

    def _details(self, probability):
        return self._groups.some(
            probability,
            seo_title=("Grüner Tee", ""),
            seo_description=("Aus Japan.", ""),
            shipping_class=CLASSES,
            lead_days=(0, 3, 10),
            filter_values=(("Colour:Red", "Colour:Blue"), ()),
        )

    def _item(self, names=ITEMS):
        return super()._item(names) | self._details(0.15)

    def _save(self, settings, **more):
        settings |= self._groups.some(
            0.4,
            manufacturers=([{"text": "Acme, Gasse 2", "brand": "Acme"}],),
            statistics=("visits",),
            low_stock=(5, 49),
            low_stock_mail=(True,),
            always_light=(True,),
            hide_sold_out=(True,),
            shipping_methods=_METHODS,
        )
        super()._save(settings, **more)

    def describe_items(self):
        self._change(self._groups.pick(*ITEMS, ENGRAVED), **self._details(0.6))

    def unsubscribe(self):
        """Record an unsubscribe, and end a sweep that may have missed a later one."""
        groups, commands = self._groups, self._commands
        email = groups.pick(*EMAILS)
        groups.inventory(commands.CreateUnsubscribeKey(groups.unique("secret")))
        groups.inventory(commands.RecordUnsubscribe(email, groups.pick("boss", None)))
        tables = groups.all["inventory"].release.tables
        tables.cursor.execute("SELECT MAX(last_number) FROM unsubscribes")
        number = tables.cursor.fetchone()[0] - groups.chance(0.3)
        groups.inventory(commands.FinishUnsubscribe(email, number))
        if groups.chance(0.5):
            groups.inventory(commands.EraseUnsubscribe(email, number))

    def count_visits(self):
        """Send a batch, which may be outdated, or for a day that is closed."""
        groups = self._groups
        time = groups.time - groups.pick(0, 0, 86_400, 30 * 86_400)
        day = str(datetime.fromtimestamp(time, UTC).date())
        counts = (
            ("google", "cpc", groups.pick("", "Tee"), 3, True),
            *[(groups.unique("blog"), "", "", 1, False) for _ in range(2)],
        )
        batch = groups.pick("web1", "web2"), groups.pick(1, groups.time), day, counts
        groups.inventory(self._commands.RecordVisits(*batch))

    def send_daily_mail(self):
        """Claim a mail, and then either give the claim back or dequeue the notices."""
        groups, commands = self._groups, self._commands
        notices = groups.module("shop.machines.daily_notices")
        tables = groups.all["inventory"].release.tables
        kind = groups.pick(notices.LOW_STOCK, notices.UNSUBSCRIBED)
        claim = tables.get(notices.DailyMailRow, kind)
        previous = claim.claimed_at if claim else 0
        groups.inventory(commands.ClaimDailyMail(kind, previous, groups.time))
        if groups.chance(0.3):
            groups.inventory(commands.ClaimDailyMail(kind, groups.time, previous))
            return
        marks = tuple(
            (each.key, each.mark - groups.chance(0.2))
            for each in notices.list_waiting(tables, kind)
        )
        groups.inventory(commands.ClearDailyNotices(kind, marks))

    def remove_uploaded_reviews(self):
        self._groups.inventory(self._commands.RemoveUploadedReviews())


class Version14Customers(Version13Customers):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.swap_any_items: 6, self.swap_sizes: 5}
            actions |= {self.add_to_order: 5, self.restock_exchange: 3}
            actions |= {self.resend_confirmation: 4, self.remove_consent: 2}
            actions |= {self.remove_source: 2, self.dequeue_login_changes: 1}
        return actions

    def _begin_checkout(self, session):
        begin = super()._begin_checkout(session)
        if not self._new_features:
            return begin
        return replace(begin, **self._groups.some(0.4, source=SOURCES))

    def _swap(self, order, *swaps):
        """Run the steps of a swap, and sometimes change the order between them."""
        groups, commands = self._groups, self._commands
        encode_texts = groups.module("shop.carts.texts").encode_texts
        begun = groups.shard(
            commands.BeginSwap(
                None,
                groups.unique("key"),
                order.id,
                "hash",
                tuple(commands.RequestedSwap(*each) for each in swaps),
                tuple(groups.pick(None, encode_texts(self._texts(), 1)) for _ in swaps),
                "boss",
                any_price=groups.chance(0.7),
                **groups.some(0.3, note=("Eine Nummer größer",), by_kind=("token",)),
            )
        )
        if type(begun).__name__ != "SwapBegun":
            return
        messages = groups.module("shop.swaps.messages")
        if groups.chance(0.3):
            self._by_staff(commands.ResendConfirmation, order)
            self._by_staff(commands.MarkOrder, order, "packed")
            self._pay(order)
        stock = messages.stock_command(begun)
        if groups.chance(0.7):  # Otherwise the inventory has no record of the order.
            stock = replace(stock, group_id="shard")
        groups.shard(messages.finish_command(begun, groups.inventory(stock)))

    def swap_any_items(self):
        groups = self._groups
        _, order = groups.pick(*self._orders[-4:])
        item = groups.pick(*[line.item for line in order.lines] * 4, "unknown")
        others = [each for each in (*ITEMS, ENGRAVED, "missing") if each != item]
        self._swap(order, (item, groups.pick(1, 1, 99), groups.pick(*others)))

    def swap_sizes(self):
        """Swap between items that are alike, up to each limit of an order."""
        groups, commands = self._groups, self._commands
        small, medium = SIZES
        for item in SIZES:
            more = groups.some(0.3, lead_days=(3, 10), preorder_date=DATES)
            put = commands.PutItem(None, None, item, "Sock", 900, 10**7, **more)
            groups.inventory(put)
        lines = groups.pick(
            {small: 6},
            {small: 6, medium: 10**6},
            {small: 6, **dict.fromkeys(ITEMS[:4], 1)},
        )
        _, order = self._order_as_guest(**lines)
        if order is not None:
            if groups.chance(0.6):
                self._pay(order)
                self._by_staff(commands.IssueInvoice, order, True)
            for _ in range(groups.pick(1, 4)):
                self._swap(order, (small, 1, medium))
        for item in SIZES:
            groups.inventory(commands.RemoveItem(None, None, item))

    def _enter_addition(self, original):
        return self._enter(
            self._commands.BeginAddition,
            total=self._groups.pick(None, 900),
            is_handed_over=False,
            copied_from=original.id,
            ships_with=True,
        )

    def add_to_order(self):
        """Add to an order and to its addition, and then ship or cancel one of them."""
        groups, commands = self._groups, self._commands
        _, original = groups.pick(*self._orders[-4:])
        for _ in range(groups.pick(1, 3)):
            addition = self._enter_addition(original)
        if addition is not None:
            self._enter_addition(addition)
            command = groups.pick(commands.ShipOrder, commands.CancelOrder)
            self._by_staff(command, groups.pick(original, addition))

    def restock_exchange(self):
        """Exchange a unit that goes back into stock, and then refund the original."""
        commands = self._commands
        original = self._enter(commands.BeginStaffOrder, total=900)
        if original is None:
            return
        ring = (commands.RequestedLine(ENGRAVED, 1),)
        terms = {"copied_from": original.id, "returned": ring, "restock_returned": True}
        self._enter(commands.BeginFollowUp, total=0, **terms)
        self._by_staff(commands.RefundOrder, original, lines=ring, restock=True)

    def resend_confirmation(self):
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        if groups.chance(0.3):
            self._by_staff(commands.MarkOrder, order, "shipped", note="For Ann")
            groups.shard(commands.EraseGuestOrder(order.id, self._digest(order)))
        for _ in range(groups.pick(1, 3)):
            self._by_staff(commands.ResendConfirmation, order)

    def remove_consent(self):
        groups = self._groups
        for _, order in self._orders[-4:]:
            digest = self._digest(order) if groups.chance(0.8) else "outdated"
            by = groups.pick("boss", None)
            groups.shard(self._commands.RemoveConsent(order.id, digest, by))

    def remove_source(self):
        _, order = self._groups.pick(*self._orders[-4:])
        contact = json.dumps(json.loads(self._row(order).contact or "{}"))
        correction = "hash", self._digest(order), contact, "ann", "key"
        command = self._commands.CorrectOrder
        self._by_staff(command, order, *correction, removes_source=True)

    def dequeue_login_changes(self):
        groups = self._groups
        tables = groups.all["shard"].release.tables
        changes = groups.module("shop.accounts.login_changes").oldest(tables, 3)
        keys = tuple((each.username, each.log_index) for each in changes)
        groups.shard(self._commands.RemoveLoginChanges(keys))
