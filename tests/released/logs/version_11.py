"""Random commands of format version 11: pre-orders, personal texts and follow-ups."""

from tests.released.logs.groups import CODES, ITEMS
from tests.released.logs.version_10 import Version10Customers, Version10Staff

DATES = ("2027-03-31", "2027-04-30")
TEXTS = ("Ann", "Ann", "Für Zoë\n♥", "x" * 30, "x" * 190)
ENGRAVED = "ring"
"""The only item that may require a text, so that most checkouts need none."""


class Version11Staff(Version10Staff):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.offer_text: 3, self.take_preorders: 3}
            actions |= {self.compare_later: 2, self.upload_code: 1}
            actions |= {self.classify_as_app: 1, self.warn_of_expiry: 1}
        return actions

    def _item(self, names=ITEMS):
        more = self._groups.some(0.1, preorder_date=(*DATES, ""))
        more |= self._groups.some(0.1, variant_position=(0, 1, 2))
        return super()._item(names) | more

    def _save(self, settings, **more):
        settings |= self._groups.some(
            0.3,
            sale_notice_days=(0, 30),
            picture_shape=("portrait",),
            home_text=("Willkommen",),
            footer_contact=("030 1234567",),
            social_links=([{"name": "Mastodon", "url": "https://social.example/"}],),
            account_holder=("Teehaus GmbH",),
        )
        super()._save(settings, **more)

    def offer_text(self):
        groups = self._groups
        field = groups.module("shop.catalogue.details").TextField(
            groups.pick("Gravur", "Gravur", ""), 20, groups.chance(0.5)
        )
        self._keyed(self._commands.PutItem, ENGRAVED, "Ring", 900, 50, text_field=field)

    def _change(self, item, **fields):
        change = self._commands.SharedChange(ids=(item,), **fields)
        self._keyed(self._commands.ChangeItems, (change,))

    def take_preorders(self):
        """Give an item a date, and mostly record the arrival of its goods."""
        groups = self._groups
        item = groups.pick(*ITEMS)
        self._change(item, preorder_date=DATES[0])
        if groups.chance(0.7):
            self._change(
                item,
                preorder_date="",
                expected_preorder_date=groups.pick(*DATES),
                quantity_change=groups.pick(0, -1, -999),
            )

    def compare_later(self):
        """Lower a price, and set the compare-at price within a day of that or after."""
        groups = self._groups
        item = groups.pick(*ITEMS)
        self._change(item, price=300, compare_at_price=0)
        groups.time += groups.pick(0, 3600, 3600, 90_000)
        self._change(item, compare_at_price=1000)

    def upload_code(self):
        code = self._groups.pick(*CODES[:2])
        self._keyed(self._commands.PutDiscount, code, "10", if_absent=True)

    def _log_in(self):
        session = self._groups.unique("session")
        login = self._commands.OpenSession("operator", "hash", session, seconds=600)
        self._groups.inventory(login)
        return session

    def classify_as_app(self):
        """Set a tax class with an app's key, which the item then records."""
        groups, commands = self._groups, self._commands
        session, token = self._log_in(), groups.unique("token")
        key = "stock", "read_write", False, token, "key", "salt"
        groups.inventory(commands.CreateAppKey(session, None, *key))
        tax_class = groups.pick("reduced", "reduced", "")
        change = commands.SharedChange(ids=ITEMS[:1], tax_class=tax_class)
        groups.inventory(commands.ChangeItems(token, groups.key(), (change,)))
        groups.inventory(commands.RemoveToken(session, None, "stock"))

    def warn_of_expiry(self):
        groups, commands = self._groups, self._commands
        session, token = self._log_in(), groups.unique("token")
        terms = "export", ("orders",), groups.pick(10, 90), token
        groups.inventory(commands.CreateToken(session, None, *terms))
        if groups.chance(0.7):
            groups.inventory(commands.RecordAppUse(token, groups.time, ()))
        groups.inventory(commands.WarnOfTokenExpiry())
        groups.inventory(commands.RemoveToken(session, None, "export"))


class Version11Customers(Version10Customers):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.change_texts: 8, self.release_preorder: 3}
            actions |= {self.replace_order: 10, self.exchange: 5}
            actions |= {self.give_discount: 4, self.create_fresh_guest: 1}
        return actions

    def create_fresh_guest(self):
        """Bypass ``Groups.shard``, which may repeat a command that must not be."""
        groups = self._groups
        user, session = groups.unique("~guest"), groups.unique("session")
        command = self._commands.CreateGuest(user, session, is_fresh=True)
        groups.all["shard"].apply(groups.time, command)

    def _texts(self):
        groups = self._groups
        line_text = groups.module("shop.carts.texts").LineText
        count = groups.pick(0, 1, 1, 2)
        return tuple(line_text(groups.pick(*TEXTS), 1) for _ in range(count))

    def change_texts(self):
        """Put texts into a cart in each way, and order it."""
        groups, commands = self._groups, self._commands
        user, session = self._log_in()
        item = groups.pick(ENGRAVED, ENGRAVED, ENGRAVED, "A")
        text = {"text": groups.pick(*TEXTS, "")}
        text |= groups.some(0.1, text_error=("text_too_long", "text_required"))
        groups.shard(commands.AddToCart(session, groups.key(), item, 1, **text))
        version = groups.some(0.2, cart_version=(1,))
        merged = (commands.CartItem(item, 2, self._texts()),)
        keyed = session, groups.key()
        groups.shard(
            groups.pick(
                commands.SetCartTexts(*keyed, item, self._texts(), **version),
                commands.MergeCart(*keyed, merged),
                commands.SetQuantity(*keyed, item, groups.pick(1, 2)),
            )
        )
        self._finish(user, groups.shard(self._begin_checkout(session)))
        groups.shard(commands.RemoveFromCart(session, None, item))

    def _finish(self, user, begun):
        """Decide a checkout if it has begun, and return the order if it is placed."""
        if type(begun).__name__ != "CheckoutBegun":
            return None
        finish = self._commands.FinishCheckout(begun.order, self._decide(begun), 600)
        order = self._groups.shard(finish)
        if not hasattr(order, "total"):
            return None
        self._orders.append((user, order))
        return order

    def release_preorder(self):
        for _, order in self._orders[-4:]:
            for line in order.lines:
                if line.preorder_date:
                    holder = self._groups.pick(f"preorder:{line.item}", None)
                    self._by_staff(self._commands.ReleaseOrder, order, holder)

    def _enter(
        self, command, *, total=None, discount=None, is_handed_over=True, **entry
    ):
        """Enter an order for a ring, which is paid if it has an expected total.

        Only a paid order can be handed over.
        """
        groups, commands = self._groups, self._commands
        is_paid = total is not None
        is_handed_over &= is_paid
        staff = groups.module("shop.pricing.results").StaffChoice(
            (total,), 0, is_paid, "Here" if is_handed_over else None, False
        )
        entry = groups.module("shop.orders.results").StaffEntry(
            "boss", "cash" if is_paid else None, is_handed_over, False, **entry
        )
        texts = groups.module("shop.carts.texts").encode_texts(self._texts(), 1)
        user = groups.unique("~staff")
        begin = command(
            None,
            "key",
            total,
            contact='{"name": "Ann", "phone": "030 1234567"}',
            access_key=groups.unique("link"),
            currency="EUR",
            decimals=2,
            choice=commands.Choice("DE", staff=staff, staff_discount=discount),
            username=user,
            lines=(commands.RequestedLine(ENGRAVED, 1),),
            entry=entry,
            arguments="hash",
            texts={ENGRAVED: texts},
        )
        return self._finish(user, groups.shard(begin))

    def give_discount(self):
        """Enter a plain copy, with a discount that has no code."""
        groups = self._groups
        terms = groups.pick({"percent": "10"}, {"amounts": (1,)}, {"amounts": (9999,)})
        discount = groups.module("shop.pricing.results").StaffDiscount(**terms)
        original = groups.pick(*self._orders[-4:])[1].id
        command = self._commands.BeginStaffOrder
        self._enter(command, discount=discount, copied_from=original)

    def replace_order(self):
        """Cancel an order, give it successors, and move or repeat its payment."""
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        if groups.chance(0.6):
            self._by_staff(commands.ConfirmPayment, order, order.total, "Transfer")
        if groups.chance(0.9):
            self._by_staff(commands.CancelOrder, order)
        if groups.chance(0.1):
            self._by_staff(commands.ConfirmRefund, order)
        for _ in range(groups.pick(1, 2)):
            original = order.id if groups.chance(0.95) else "unknown"
            total = groups.pick(order.total, order.total, None)
            successor = self._enter(
                commands.BeginFollowUp, total=total, copied_from=original, replaces=True
            )
            if successor and groups.chance(0.4):
                self._by_staff(commands.CancelOrder, successor)
        tables = groups.all["shard"].release.tables
        for move in groups.module("shop.refunds.moves").find_unfinished(tables):
            groups.shard(move)
        another = groups.some(0.5, another_payment=(True,))
        self._by_staff(commands.ConfirmPayment, order, order.total, "Late", **another)

    def exchange(self):
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        self._pay(order)
        if groups.chance(0.8):
            self._by_staff(commands.MarkOrder, order, "shipped")
        returned = (commands.RequestedLine(order.lines[0].item, 1),)
        for _ in range(groups.pick(1, 2)):
            self._enter(
                commands.BeginFollowUp, total=0, copied_from=order.id, returned=returned
            )
