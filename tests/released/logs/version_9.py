"""Random commands of format version 9: sales, the tax table, apps and more."""

from msgspec.structs import replace

from tests.released.logs.groups import CODES, ITEMS
from tests.released.logs.version_8 import Version8Customers, Version8Staff

SECRET = "$totp$" + "GEZDGNBV" * 4
SELECTIONS = {
    "categories": (("Thé",), ("Gifts",), ()),
    "groups": (("Shirt",), ()),
    "items": (("A", "tea"), ("mug",), (), tuple(map(str, range(201)))),
    "exclude_reduced": (True, False),
}


def use_second_factor(groups, apply, user, session):
    """Turn a factor on, log in with codes of each kind, and remove the factor."""
    commands, codes = groups.commands, groups.module("shop.accounts.totp.codes")

    def attempt():
        current = codes._generator(SECRET).generate(groups.time).decode()
        code = groups.pick(current, current, current, "recovery", "login", "wrong")
        return commands.CodeAttempt(
            groups.unique("attempt"), codes.hash_code(code), groups.time
        )

    recovery = (codes.hash_code("recovery"),)
    apply(commands.BeginTotp(user, session, SECRET))
    apply(commands.ConfirmTotp(user, session, attempt(), recovery))
    if user == "operator":
        apply(commands.CreateLoginCode(user, codes.hash_code("login")))
    for _ in range(groups.pick(1, 3, 8)):
        groups.time += groups.pick(0, 30)
        code = groups.pick(attempt(), attempt(), None)
        apply(commands.OpenSession(user, "hash", groups.unique("session"), code=code))
    apply(commands.DisableTotp(user, attempt()))
    apply(commands.RemoveTotp(user))


class Version9Staff(Version8Staff):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.change_sales: 4, self.restrict_discount: 3}
            actions |= {self.upload_tax_table: 2, self.connect_app: 2}
            actions |= {self.review_restore: 1, self.limit_mail: 1}
        return actions

    def _item(self, names=ITEMS):
        categories = ("Gifts",), ("Gifts", "Thé/Vert"), ()
        more = self._groups.some(0.1, extra_categories=categories)
        return super()._item(names) | more

    def _save(self, settings, **more):
        groups = self._groups
        post = {"id": "post", "name": "Post", "price": 500, "countries": ["DE", "US"]}
        settings |= groups.some(
            0.3,
            prior_prices=(True,),
            iban=("DE02120300000000202051",),
            shipping_methods=(
                [{**post, "excluded_regions": ["US-NY"]}],
                [{**post, "regions": ["US-OH"]}],
            ),
        )
        change = groups.commands.DetailChange("iban", "", "DE02")
        super()._save(settings, **groups.some(0.3, payment_changes=((change,),)))

    def change_sales(self):
        groups, commands, now = self._groups, self._commands, self._groups.time
        name = groups.pick("spring", "summer", "autumn", groups.unique("sale"))
        terms = groups.some(0.2, **SELECTIONS) | groups.some(
            0.5, starts_at=(now + 10, now + 10**5), ends_at=(now - 1, now + 20)
        )
        if groups.chance(0.25):
            self._keyed(commands.RemoveSale, name)
        else:
            self._keyed(commands.PutSale, name, groups.pick("10", "33.3"), **terms)
        groups.inventory(commands.AdvanceSales())
        item = self._item() | {"price": None, "regular_price": groups.pick(500, 2000)}
        self._keyed(commands.ChangeItem, **item)

    def restrict_discount(self):
        groups = self._groups
        shipping = {"free_shipping": True, "shipping_methods": ("post",)}
        terms = groups.pick({"percent": "10"}, {"amount": 500}, shipping)
        terms |= groups.some(0.3, uses=(1,), **SELECTIONS)
        self._keyed(self._commands.PutDiscount, groups.pick(*CODES), **terms)

    def upload_tax_table(self):
        groups, commands = self._groups, self._commands
        rates = (
            commands.StagedRate(
                "US", "NY", ("10001", "11*"), "standard", "9", True, "NYC"
            ),
            commands.StagedRate("DE", None, ("",), "reduced", "5.5", False, None),
            commands.StagedRate("DE", None, ("1", "2"), "standard", "0", True, None),
        )
        batch = groups.pick(groups.unique("batch"), groups.unique("batch"), "batch")
        for count in range(1, groups.pick(3, 3, 4)):
            groups.inventory(commands.StageTaxRates(batch, rates[:count]))
        if groups.chance(0.8):
            self._keyed(commands.SwitchTaxTable, batch, groups.pick(3, 3, 3, 2))
        if groups.chance(0.2):
            self._keyed(commands.RemoveTaxTable)
            self._keyed(commands.SwitchTaxTable, "unknown", 3)
        groups.inventory(commands.DiscardTaxRates())

    def connect_app(self):
        """Create an app's key, change its webhooks, and give products their ids."""
        groups, commands = self._groups, self._commands
        apply, session = groups.inventory, groups.unique("session")
        name, token = groups.pick("till", "labels"), groups.unique("token")
        apply(commands.OpenSession("operator", "hash", session, seconds=600))
        key = name, "read_write", groups.chance(0.5), token, "key", "salt"
        apply(commands.CreateAppKey(session, None, *key))
        refusal = commands.AppRefusal(groups.time, "GET /wp-json", 403, "Use HTTPS.")
        apply(commands.RecordAppUse(token, groups.time, groups.pick((refusal,), ())))
        by, webhook = groups.pick(name, "operator"), groups.pick(1, 2, 3, 4)
        url = f"https://{groups.pick('a', 'b', 'c')}.example/"
        fields = groups.some(
            0.3, webhook=(webhook,), topic=("order.created",), paused=(True, False)
        )
        apply(commands.PutWebhook(None, groups.key(), by, url=url, **fields))
        if groups.chance(0.3):
            apply(commands.RemoveWebhook(None, groups.key(), by, webhook))
        tables = groups.all["inventory"].release.tables
        if step := groups.module("shop.product_ids.job").next_step(tables):
            apply(step)
        apply(commands.RequireTotp(session, None, groups.chance(0.3)))
        use_second_factor(groups, apply, "operator", session)

    def review_restore(self):
        """Report a shard's recovery, and let the shard follow the review."""
        groups, commands = self._groups, self._commands
        rules = groups.module("shop.restores.rules")
        own = rules.new_review(groups.time, groups.time - 60)
        groups.inventory(commands.ReportRecovery(own))
        for _ in range(2):
            review = rules.latest(groups.all["inventory"].release.tables)
            groups.shard(commands.FollowRestoreReview(review))
            if groups.chance(0.7):
                groups.inventory(commands.FinishRestoreReview())

    def limit_mail(self):
        groups, commands = self._groups, self._commands
        for place in range(20, 24):
            mail = "mail to customers", place, groups.unique("box")
            groups.inventory(commands.CountMail(*mail, client=7, client_max=2))
        groups.inventory(commands.DiscardMail(groups.pick("order", None)))
        groups.inventory(
            commands.RecordReachedUrl(groups.pick("https://a", "https://b"))
        )
        notices = groups.module("shop.machines.owner_notices").oldest(
            groups.all["inventory"].release.tables, 3
        )
        keys = tuple((each.kind, each.key) for each in notices)
        groups.inventory(commands.RemoveOwnerNotices(keys))


class Version9Customers(Version8Customers):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            # No series of invoice numbers exists yet, so the books lack this order.
            self._by_staff(self._commands.IssueInvoice, self._orders[-1][1])
            actions |= {self.act_as_app: 8, self.settle_payment: 8}
            actions |= {self.secure_account: 1, self.send_junk: 1}
        return actions

    def _begin_checkout(self, session):
        client = self._groups.some(0.3, client=(7, 8))
        return replace(super()._begin_checkout(session), **client)

    def _look_up_rates(self, begun):
        groups, choice = self._groups, begun.choice
        place = (choice.country, choice.region) if choice else (None, None)
        rates = groups.module("shop.tax_table.lookup").look_up(
            groups.all["inventory"].release.tables, *place, groups.pick("10001", "1")
        )
        return {"place": rates}

    def act_as_app(self):
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        for _ in range(groups.pick(1, 2)):
            tracking = groups.pick("T-1", "T-1", "t 1", "T-2", None)
            self._by_staff(commands.ShipOrder, order, tracking, groups.chance(0.7))
            if groups.chance(0.3):
                self._by_staff(commands.MarkOrder, order, "shipped", "")
        meta = (("label", groups.pick("1", "null", f'"{"x" * 5000}"')),)
        self._by_staff(commands.AnnotateOrder, order, groups.pick("Sent", None), meta)
        if groups.chance(0.3):
            unless = groups.pick(("shipped",), ("shipped", "paid"))
            self._by_staff(commands.CancelOrder, order, unless=unless)

    def settle_payment(self):
        """Leave a voucher, a pending refund, a return fee, or a dispute's outcome."""
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        match groups.random.randrange(4):
            case 0:
                page = "cs_1", "https://pay.example/", groups.time + 1800
                groups.shard(commands.OpenPaymentSession(order.id, 1, *page))
                voucher = commands.PaymentAction("voucher", *page[1:])
                self._apply(commands.UpdateClearing(order.id, "cs_1", action=voucher))
                ended = groups.some(0.5, has_action_ended=(True,))
                self._apply(commands.UpdateClearing(order.id, "cs_1", **ended))
            case 1:
                self._pay(order)
                for is_refunding in (True, groups.chance(0.3)):
                    self._apply(commands.UpdateShippingHold(order.id, is_refunding))
                    self._by_staff(commands.MarkOrder, order, "packed")
                    self._by_staff(commands.ShipOrder, order)
            case 2:
                lines = (commands.RequestedLine(order.lines[0].item, 1),)
                fee = groups.pick(50, 10**6)
                self._by_staff(commands.RefundOrder, order, lines, fee=fee)
            case _:
                self._pay(order)
                amount = groups.pick(order.total, order.total // 2)
                dispute = order.id, groups.unique("dp_"), amount
                inquiry = groups.some(0.5, is_inquiry=(True,))
                self._apply(commands.UpdateDispute(*dispute, "open", **inquiry))
                result = self._by_staff(commands.CancelOrder, order)
                outcome = groups.pick("lost", "lost", "won")
                self._apply(commands.UpdateDispute(*dispute, outcome, "open"))
                for each in getattr(result, "refunds", None) or ():
                    closed = {"refund": each.id, "not_owed": True}
                    self._by_staff(commands.ConfirmRefund, order, **closed)

    def secure_account(self):
        user, session = self._log_in()
        use_second_factor(self._groups, self._groups.shard, user, session)
        self._sessions.pop(user)

    def send_junk(self):
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        names = tuple(groups.unique("withdrawal") for _ in range(3))
        for name in names:
            statement = "box", "Ann", "ann@example.org", "No. 1001"
            key = groups.pick(order.access_key, "wrong", None)
            groups.shard(
                commands.StoreWithdrawal(
                    name, *statement, order=order.id, access_key=key
                )
            )
        groups.shard(commands.DiscardWithdrawals(names))
