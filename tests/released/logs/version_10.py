"""Random commands of format version 10: staff orders, holds, renames and more."""

from msgspec.structs import replace

from tests.released.logs.groups import CODES, ITEMS
from tests.released.logs.version_9 import (
    Version9Customers,
    Version9Staff,
    use_second_factor,
)

CATEGORIES = ("Thé", "Thé > Vert", "Gifts", "Tea")
EXCLUSIONS = {
    "excluded_categories": (("Thé",), ()),
    "excluded_groups": (("Shirt",), ()),
    "excluded_items": (("A",), ("A", "mug"), ()),
}
KINDS = ("account", "token", None)


class Version10Staff(Version9Staff):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.arrange_items: 3, self.rename_category: 3}
            actions |= {self.exclude_from_sale: 3, self.limit_code: 4}
            actions |= {self.change_app: 2, self.raise_number: 1, self.save_alarm: 1}
        return actions

    def _keyed(self, command, *args, **more):
        kind = self._groups.pick(*KINDS)
        return super()._keyed(command, *args, by_kind=kind, **more)

    def _item(self, names=ITEMS):
        return super()._item(names) | self._groups.some(0.3, category=CATEGORIES)

    def _save(self, settings, **more):
        cash = {"id": "on_delivery", "shipping_methods": ["pickup"]}
        settings |= self._groups.some(
            0.3,
            menu=([{"label": "Thé", "path": "/categories/Th%C3%A9"}],),
            home_category=("Thé",),
            home_offers=(True,),
            payment_methods=([cash, {"id": "stripe"}],),
        )
        super()._save(settings, **more)

    def arrange_items(self):
        groups, commands = self._groups, self._commands
        for item in groups.random.sample(ITEMS, 4):
            change = commands.SharedChange(ids=(item,), position=groups.pick(0, 1, 2))
            self._keyed(commands.ChangeItems, (change,))
        expected = groups.pick(333, 1000)
        self._keyed(commands.ChangeItem, **self._item(), expected_price=expected)

    def rename_category(self):
        groups, commands = self._groups, self._commands
        to = groups.pick(*CATEGORIES, groups.unique("New"), "x" * 250)
        self._keyed(commands.RenameCategory, groups.pick(*CATEGORIES), to)
        for _ in range(groups.pick(1, 12, 12, 12)):
            groups.inventory(commands.ContinueImport())

    def exclude_from_sale(self):
        groups, name = self._groups, self._groups.unique("sale")
        for _ in range(3):
            exclusions = groups.some(0.6, **EXCLUSIONS)
            self._keyed(self._commands.PutSale, name, "20", **exclusions)
        self._keyed(self._commands.RemoveSale, name)

    def limit_code(self):
        groups, commands = self._groups, self._commands
        once = {"once_per_customer": groups.chance(0.9), "salt": groups.unique("salt")}
        once |= groups.some(0.1, items=(tuple(map(str, range(60))),))
        self._keyed(commands.PutDiscount, groups.pick(*CODES[:2]), "10", **once)
        groups.inventory(commands.ForgetCodeUses(groups.pick(*CODES[:2])))

    def change_app(self):
        """Let an app hold orders and hide items, and give its webhook a successor."""
        groups, commands = self._groups, self._commands
        apply, session = groups.inventory, groups.unique("session")
        name, token = groups.pick("till", "labels"), groups.unique("token")
        apply(commands.OpenSession("operator", "hash", session, seconds=600))
        key = name, "read_write", False, token, "key", "salt"
        apply(commands.CreateAppKey(session, None, *key, holds=groups.chance(0.5)))
        app = groups.pick(name, "unknown")
        apply(commands.ChangeApp(session, None, app, groups.chance(0.5)))
        ignored = commands.AppRefusal(groups.time, "PUT /wp-json", 200, "No tags.")
        apply(commands.RecordAppUse(token, groups.time, (), (ignored,)))
        apply(commands.MarkHidden(ITEMS[:3], groups.pick(1, 2)))
        for by in (name, "operator"):
            webhook = {"url": "https://a.example/", "by_kind": groups.pick(*KINDS)}
            apply(commands.PutWebhook(None, groups.key(), by, **webhook))
            if groups.chance(0.5):
                apply(commands.RemoveToken(session, None, name))

    def raise_number(self):
        number = self._groups.pick(1, 2001, 2001 + self._groups.all["shard"].index)
        self._keyed(self._commands.SetNextOrderNumber, number)

    def save_alarm(self):
        groups, commands = self._groups, self._commands
        groups.inventory(commands.SaveAlarm("backups", groups.pick("a", "b"), "{}"))
        subscriber = "mail to customers", groups.pick(1, 2, 3)
        groups.inventory(
            commands.UpdateSubscriber(*subscriber, waiting_since=groups.time)
        )


class Version10Customers(Version9Customers):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.enter_order: 10, self.hold_order: 6, self.index_orders: 3}
            actions |= {self.move_payment: 3, self.delay_refund: 3}
        return actions

    def _by_staff(self, command, order, *args, **more):
        kind = self._groups.pick(*KINDS)
        return super()._by_staff(command, order, *args, by_kind=kind, **more)

    def _look_up_rates(self, begun):
        """Also add the digest for a code that works once per customer."""
        groups, found = self._groups, super()._look_up_rates(begun)
        once = groups.module("shop.discounts.once")
        code = begun.choice and begun.choice.discount_code
        if salt := once.salt_of(groups.all["inventory"].release.tables, code):
            email = groups.pick("ann@example.org", "ann@example.org", None)
            found["code_use"] = once.describe_use(salt, email)
        return found

    def enter_order(self):
        groups, commands = self._groups, self._commands
        is_paid, is_handed_over = groups.chance(0.5), groups.chance(0.3)
        price, shipping = groups.pick(None, 250), groups.pick(None, 0)
        is_mailed = groups.chance(0.5)
        staff = groups.module("shop.pricing.results").StaffChoice(
            (price,), shipping, is_paid, "Here" if is_handed_over else None, is_mailed
        )
        chosen = groups.some(0.5, discount_code=CODES[:2], payment_method=("stripe",))
        entry = groups.module("shop.orders.results").StaffEntry(
            "boss", "cash" if is_paid else None, is_handed_over, is_mailed
        )
        user, line = groups.unique("~staff"), (groups.pick(*ITEMS), 1)
        begun = groups.shard(
            commands.BeginStaffOrder(
                None,
                "key",
                None,
                contact='{"name": "Ann", "email": "ann@example.org"}',
                access_key=groups.unique("link"),
                choice=commands.Choice("DE", staff=staff, **chosen),
                username=user,
                lines=(commands.RequestedLine(*line),),
                entry=entry,
                arguments="hash",
            )
        )
        order = groups.shard(
            commands.FinishCheckout(begun.order, self._decide(begun), 600)
        )
        if hasattr(order, "total"):
            self._orders.append((user, order))

    def hold_order(self):
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        if groups.chance(0.3):
            self._by_staff(commands.MarkOrder, order, "shipped")
        for by in ("boss", "labels")[: groups.pick(1, 2)]:
            groups.shard(commands.HoldOrder(None, groups.key(), order.id, by))
        self._by_staff(commands.MarkOrder, order, "packed")
        self._by_staff(commands.ReleaseOrder, order, groups.pick("boss", None, None))

    def index_orders(self):
        """Index a batch, one of whose orders may change after it has been read."""
        groups = self._groups
        read_batch = groups.module("shop.order_index.indexer").read_batch
        command, _ = read_batch(groups.all["shard"].release.tables)
        self.change_order()
        groups.shard(command)

    def move_payment(self):
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        self._pay(order)
        self._by_staff(commands.CancelOrder, order)
        self._by_staff(commands.MovePayment, order, groups.pick(order.number, 9999))

    def delay_refund(self):
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        self._pay(order)
        result = self._by_staff(commands.RefundOrder, order, amount=1)
        for refund in (getattr(result, "refunds", None) or ())[-1:]:
            report = order.id, refund.amount, "pending", refund.id, groups.unique("re_")
            waiting = commands.UpdateRefund(
                *report, waiting_reason="insufficient_funds"
            )
            self._apply(waiting)
            self._apply(replace(waiting, **groups.some(0.5, waiting_reason=(None,))))

    def secure_account(self):
        """End the other sessions with the factor, and dequeue the shard's notices."""
        groups, commands = self._groups, self._commands
        user, session = self._log_in()

        def apply(command):
            if isinstance(command, commands.DisableTotp):
                command = replace(command, session=session)
            return groups.shard(command)

        use_second_factor(groups, apply, user, session)
        self._sessions.pop(user)
        notices = groups.module("shop.machines.owner_notices").oldest(
            groups.all["shard"].release.tables, 3
        )
        keys = tuple((each.kind, each.key) for each in notices)
        groups.shard(commands.RemoveShardNotices(keys))
