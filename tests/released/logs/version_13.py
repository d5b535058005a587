"""Random commands of format version 13: product reviews, closing and shipping holds."""

import json

from msgspec.structs import replace

from tests.released.logs.groups import ITEMS
from tests.released.logs.version_11 import DATES, ENGRAVED
from tests.released.logs.version_12 import Version12Customers, Version12Staff

CONSENT = "Send me news."
PAST_DATE = "2020-01-31"
REVIEWED_ORDERS = ("order-1", "order-2", "order-3")
TRIALS = ("digest-1", "digest-1", "digest-2")
VARIANTS = ("hat-s", "hat-m")
WITHDRAWALS = ("manual", "manual", "verified", "unverified", None)


class Version13Staff(Version12Staff):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.moderate_review: 4, self.upload_reviews: 2}
            actions |= {self.request_reviews: 1, self.regroup_variants: 2}
        return actions

    def _save(self, settings, **more):
        groups = self._groups
        settings |= groups.some(0.15, closed=(True,))
        settings |= groups.some(
            0.3,
            announcement=("Zurück am Montag",),
            marketing_consent_text=(CONSENT,),
            option_aliases=([{"spelling": "Color", "shown_as": "Colour"}],),
            product_reviews=(True,),
            review_request_days=(7,),
            withdrawal_holds=(True,),
        )
        super()._save(settings, **more)

    def moderate_review(self):
        """Store a buyer's review, change it, and sometimes erase its order's."""
        groups, commands = self._groups, self._commands
        order, item = groups.pick(*REVIEWED_ORDERS), groups.pick(*ITEMS[:3], "unknown")
        content = groups.some(0.5, name=("Zoë",), text=("Sehr gut.\n♥",))
        rating = groups.pick(1, 5, 5)
        stored = groups.inventory(
            commands.StoreProductReview(order, ITEMS[:3], item, rating, **content)
        )
        review = getattr(stored, "id", "unknown")
        for _ in range(groups.pick(1, 3)):
            statuses = ("published", "published", "hidden", "erased")
            change = groups.some(0.7, status=statuses, reply=("Danke!", ""))
            if change.get("status") == "hidden":
                change["reason"] = "abusive"
            self._keyed(commands.ChangeProductReview, review, **change)
        if groups.chance(0.2):
            groups.inventory(commands.EraseOrderReviews((order, "unknown")))

    def upload_reviews(self):
        """Upload reviews, which may be known, or have a date in the future."""
        groups, commands = self._groups, self._commands
        reviews = tuple(
            commands.UploadedReview(
                groups.pick("known", groups.unique("fingerprint")),
                groups.pick(*ITEMS),
                groups.time + groups.pick(-86_400, 86_400),
                groups.pick(2, 4),
                **groups.some(0.5, name=("Ann",), text=("Good",), reply=("Thanks",)),
            )
            for _ in range(groups.pick(1, 3))
        )
        groups.inventory(commands.AddUploadedReviews(reviews))

    def request_reviews(self):
        """Queue the requests for some shipments, and then take or defer one."""
        groups, commands, now = self._groups, self._commands, self._groups.time
        shipments = tuple(
            commands.Shipment(now - groups.pick(0, 90_000), index, order)
            for index, order in enumerate((*REVIEWED_ORDERS, None))
        )
        groups.inventory(commands.QueueReviewRequests("s1", shipments, now))
        order = groups.pick(*REVIEWED_ORDERS)
        groups.inventory(commands.TakeReviewRequest(order))
        if groups.chance(0.5):
            groups.inventory(commands.DeferReviewRequest(order, "s1", now, now + 600))

    def regroup_variants(self):
        """Remove one variant, and then empty its group by moving the other twice."""
        groups, commands = self._groups, self._commands
        removed, kept = VARIANTS
        for item in VARIANTS:
            self._keyed(commands.PutItem, item, "Hat", 900, 5, group="Hat", option=item)
        self._keyed(commands.RemoveItem, removed)
        for group in ("Cap", groups.pick("Beret", "")):
            self._change(kept, group=group)
        self._keyed(commands.RemoveItem, kept)


class Version13Customers(Version12Customers):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.use_trial_link: 4, self.withdraw_consent: 2}
            actions |= {self.withdraw_order: 5, self.ship_refunded_goods: 4}
            actions |= {self.hold_exchange: 4, self.postpone_shipping: 3}
        return actions

    def _begin_checkout(self, session):
        groups, begin = self._groups, super()._begin_checkout(session)
        if not self._new_features:
            return begin
        if begin.contact and groups.chance(0.4):
            contact = json.loads(begin.contact) | {"marketing_consent": CONSENT}
            begin = replace(begin, contact=json.dumps(contact))
        if begin.choice and groups.chance(0.5):
            choice = replace(begin.choice, trial=groups.pick(*TRIALS))
            begin = replace(begin, choice=choice)
        return begin

    def use_trial_link(self):
        """Create a trial link, and check out twice before or after it expires."""
        groups = self._groups
        link = self._commands.CreateTrialLink(None, groups.key(), TRIALS[0], "boss")
        groups.inventory(link)
        groups.time += groups.pick(0, 0, 3599, 3600)
        for _ in range(2):
            self._order_as_guest(A=1)

    def withdraw_consent(self):
        groups = self._groups
        for _, order in self._orders[-4:]:
            contact = json.loads(self._row(order).contact or "{}")
            if contact.pop("marketing_consent", None):
                contact |= groups.some(0.2, name=("Anne",))
                correction = self._digest(order), json.dumps(contact), "ann", "key"
                self._by_staff(self._commands.CorrectOrder, order, "hash", *correction)

    def index_orders(self):
        """Also list orders as settled, as the job does after an upgrade."""
        super().index_orders()
        settled = tuple(self._row(order).log_index for _, order in self._orders[-3:])
        self._groups.shard(self._commands.IndexOrders((), settled))

    def _sync_holds(self, order, withdrawal=None):
        """Set an order's withdrawal twice, because a command announces one hold."""
        for _ in range(2):
            self._groups.shard(self._commands.SyncHolds(order.id, withdrawal))

    def _try_to_ship(self, order):
        """Ship an order as a program, and sometimes as a member of staff."""
        self._by_staff(self._commands.ShipOrder, order)
        if self._groups.chance(0.2):
            self._by_staff(self._commands.MarkOrder, order, "shipped")

    def withdraw_order(self):
        """Try to ship an order while it is withdrawn, and after that is resolved."""
        groups = self._groups
        _, order = groups.pick(*self._orders[-4:])
        self._pay(order)
        for withdrawal in (groups.pick(*WITHDRAWALS), None):
            self._sync_holds(order, withdrawal)
            self._try_to_ship(order)
        groups.shard(self._commands.SyncHolds("unknown", "manual"))

    def ship_refunded_goods(self):
        """Refund an order's goods, mostly without the shipping, and try to ship it."""
        groups, commands = self._groups, self._commands
        _, order = self._order_as_guest(A=1)
        if order is None:
            return
        self._by_staff(commands.ConfirmPayment, order, order.total, "Transfer")
        lines = (commands.RequestedLine("A", 1),)
        shipping = groups.some(0.3, shipping=(True,))
        self._by_staff(commands.RefundOrder, order, lines=lines, **shipping)
        self._try_to_ship(order)

    def hold_exchange(self):
        """Hold an exchange by refunding either order, or by withdrawing the first."""
        groups, commands = self._groups, self._commands
        original = self._enter(commands.BeginStaffOrder, total=900)
        if original is None:
            return
        self._by_staff(commands.MarkOrder, original, "shipped")
        ring = (commands.RequestedLine(ENGRAVED, 1),)
        terms = {"copied_from": original.id, "returned": ring}
        free = self._enter(
            commands.BeginFollowUp, total=0, is_handed_over=False, **terms
        )
        if free is None:
            return
        if groups.chance(0.4):
            self._by_staff(commands.CancelOrder, original)
        if groups.chance(0.3):
            self._by_staff(commands.RefundOrder, free, lines=ring)
        self._sync_holds(original, groups.pick(*WITHDRAWALS))
        self._sync_holds(free)
        self._try_to_ship(free)
        self._sync_holds(original)
        meta = (("exchange_settled", '"original_refunded"'),)
        self._by_staff(commands.AnnotateOrder, free, None, meta)
        self._sync_holds(free)
        self._try_to_ship(free)

    def postpone_shipping(self):
        """Invoice an overdue pre-order, and announce new days for the whole order."""
        groups, commands = self._groups, self._commands
        items = ITEMS[:2]
        self._set_dates(items, PAST_DATE)
        _, order = self._order_as_guest(**dict.fromkeys(items, 1))
        self._set_dates(items, "")
        if order is None:
            return
        self._pay(order)
        for _ in range(groups.pick(1, 4)):
            delay = groups.pick(*items), groups.pick(*DATES), "boss"
            more = groups.some(0.8, ships_on=DATES)
            more |= groups.some(0.3, agree_by=DATES[:1], unmailed=(True,))
            groups.shard(commands.AnnounceDelay(order.id, *delay, **more))
