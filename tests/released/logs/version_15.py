"""Random commands of format version 15: drops, choices, kept orders and steps."""

import json

from msgspec.structs import replace

from tests.released.logs.groups import CODES, ITEMS
from tests.released.logs.version_11 import ENGRAVED
from tests.released.logs.version_14 import EMAILS, Version14Customers, Version14Staff

COFFEE = "coffee"
"""The only item that offers choices."""

GRINDS = ("Whole", "Fine")
ALIASES = ("~~first", "~~second")

_TRANSFER = {"id": "bank_transfer", "days": 10, "instructions": "IBAN DE02"}


class Version15Staff(Version14Staff):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.schedule_item: 4, self.add_delivery: 3}
            actions |= {self.edit_concurrently: 3, self.rename_group: 2}
            actions |= {self.record_last_imports: 1, self.skip_numbers: 0.5}
            actions |= {self.describe_as_app: 1, self.lose_payment: 2}
        elif self._groups.starts_closed:
            self._save_exactly({"closed": True})
            self._save_exactly({})
        return actions

    def _save_exactly(self, settings, **more):
        """Save these settings and no others."""
        tables = self._groups.all["inventory"].release.tables
        tables.cursor.execute("SELECT COALESCE(MAX(version), 0) FROM settings")
        arguments = tables.cursor.fetchone()[0], json.dumps(settings), "hash", "boss"
        key = self._groups.unique("key")
        command = self._commands.SaveSettings(None, key, *arguments, **more)
        self._settings_version = self._groups.inventory(command).version

    def lose_payment(self):
        """Close the shop without a way to pay, and then open it with bank transfers."""
        self._save_exactly({"closed": True}, ends_payment=True)
        self._save_exactly({"closed": True, "footer": "Bis bald"})
        self._save_exactly({"payment_methods": [{"id": "outside"}, _TRANSFER]})

    def limit_weight(self):
        """Offer one shipping method, which takes only light parcels."""
        post = {"id": "post", "name": "Post", "price": 500, "countries": ["*"]}
        methods = [{**post, "max_weight_grams": 2000}]
        self._save_exactly({"shipping_methods": methods, "payment": "outside"})

    def _schedule(self, probability):
        groups, now = self._groups, self._groups.time
        sale = groups.module("shop.catalogue.details").ScheduledSale
        sales = sale(200), sale(250, now + 10, now + 60), sale(300, None, now + 20)
        return groups.some(
            probability, scheduled_sale=(*sales, sale()), available_from=(now + 20, 0)
        )

    def _item(self, names=ITEMS):
        return super()._item(names) | self._schedule(0.08)

    def schedule_item(self):
        """Give an item its own sale or a time to go on sale, and let time pass."""
        groups = self._groups
        item = groups.pick(*ITEMS)
        self._change(item, **self._schedule(0.7))
        for _ in range(groups.pick(1, 3)):
            groups.time += groups.pick(0, 15, 50)
            groups.inventory(self._commands.AdvanceItemSales())
        self._change(item, price=groups.pick(200, 250, 1000))

    def add_delivery(self):
        """Add deliveries, which may repeat or correct an earlier one."""
        groups = self._groups
        for _ in range(3):
            items = groups.random.sample([*ITEMS[:4], "unknown"], groups.pick(1, 2))
            quantities = {item: groups.pick(12, 5, -999) for item in items}
            more = groups.some(0.4, add_again=(1, 9), correct=(True,))
            batch = groups.pick("monday", "tuesday")
            self._keyed(self._commands.AddDelivery, batch, quantities, **more)

    def record_last_imports(self):
        groups, commands = self._groups, self._commands
        values = {"price": (333, 1000), "reduction": ("5e",), "stock": (0, 50)}
        items = tuple(
            commands.LastImport(item, **groups.some(0.7, **values))
            for item in groups.random.sample(ITEMS, 3)
        )
        self._keyed(commands.RecordLastImports, items)

    def skip_numbers(self):
        last_run = self._groups.time - self._groups.pick(4000, 3 * 86_400)
        self._groups.inventory(self._commands.SkipNumbers(last_run))

    def edit_concurrently(self):
        """Edit a page, a sale, a code and a packer, with versions that may be stale."""
        groups, commands = self._groups, self._commands
        version_of = groups.module("shop.machines.content_versions").compute_version

        def expect(*content):
            return {"expected_version": groups.pick(0, 1, version_of(*content))}

        content = "AGB", "Text"
        for _ in range(2):
            self._keyed(commands.PutPage, "terms", *content, **expect(*content))
        self._keyed(commands.RemovePage, "terms", **expect(*content))

        sale = groups.unique("sale")
        self._keyed(commands.PutSale, sale, "10", if_absent=True)
        self._keyed(commands.PutSale, sale, "20", if_absent=True)
        unselected = "10", None, None, False, *[()] * 6
        ends_at = groups.time + 60
        self._keyed(commands.PutSale, sale, "10", None, ends_at, **expect(*unselected))
        self._keyed(commands.RemoveSale, sale)
        self._keyed(commands.PutDiscount, groups.pick(*CODES), "10", **expect())

        self._keyed_by_operator(commands.PutStaff, "pam", ("packing",), 5)
        check = groups.pick({"if_absent": True}, expect("packing"))
        self._keyed_by_operator(commands.PutStaff, "pam", ("orders",), 5, **check)

    def _keyed_by_operator(self, command, *args, **more):
        groups = self._groups
        return groups.inventory(command(self._log_in(), groups.key(), *args, **more))

    def rename_group(self):
        """Move a product that a code and a sale name, and remove its first variant."""
        groups, commands = self._groups, self._commands
        variants, code = ("bag-s", "bag-m"), groups.pick(*CODES[:2])
        for item, brand in zip(variants, ("Acme", ""), strict=True):
            details = {"group": "Bag", "option": item, "brand": brand}
            self._keyed(commands.PutItem, item, "Bag", 900, 5, **details)
        self._keyed(commands.PutDiscount, code, "10", groups=("Bag",))
        self._keyed(commands.PutSale, "bags", "10", groups=("Bag",))
        self._keyed(commands.RemoveItem, variants[0])
        self._change(variants[1], group=groups.pick("Tote", "x" * 140))
        self._keyed(commands.RemoveSale, "bags")
        self._keyed(commands.RemoveItem, variants[1])

    def describe_as_app(self):
        """Set a shipping class with an app's key, which the item then records."""
        groups, commands = self._groups, self._commands
        token = groups.unique("token")
        key = "freight", "read_write", False, token, "key", "salt"
        self._keyed_by_operator(commands.CreateAppKey, *key, title="配送")
        change = commands.SharedChange(ids=ITEMS[:1], shipping_class="Cold")
        groups.inventory(commands.ChangeItems(token, groups.key(), (change,)))
        self._keyed_by_operator(commands.RemoveToken, "freight")


class Version15Customers(Version14Customers):
    def actions(self, *, new_features):
        actions = super().actions(new_features=new_features)
        if new_features:
            actions |= {self.choose_grind: 4, self.buy_drop: 2, self.pack_order: 4}
            actions |= {self.keep_order: 4, self.change_email: 3}
            actions |= {self.sell_on_invoice: 4, self.refund_exchange: 6}
            actions |= {self.change_linked_order: 6, self.follow_orders: 4}
            actions |= {self.migrate_orders: 4, self.refund_twice: 3}
        return actions

    # --- Checkouts -------------------------------------------------------------------

    def _begin_checkout(self, session):
        begin = super()._begin_checkout(session)
        if not self._new_features:
            return begin
        return replace(begin, **self._groups.some(0.03, expected_delivery=("stale",)))

    def _look_up_rates(self, begun):
        """Also add the place in the VAT area, and the checks of choices."""
        groups, found = self._groups, super()._look_up_rates(begun)
        tables = groups.all["inventory"].release.tables
        look_up = groups.module("shop.checkout.text_checks").look_up
        found["choice_checks"] = look_up(tables, begun.lines, begun.text_hashes) or None
        found["expected_delivery"] = begun.expected_delivery
        if self._new_features and begun.choice:
            # The last two are in the Canary Islands and on Heligoland.
            postcode = groups.pick("10115", "10115", "35001", "27498")
            locate = groups.module("shop.pricing.vat_area").locate
            if (place := locate(begun.choice.country, postcode)) and place.is_excluded:
                place = replace(place, has_table_rate=groups.chance(0.5))
            found["vat_place"] = place
        return found

    def _put_item(self, item, **details):
        put = self._commands.PutItem(None, None, item, "Gift", 900, 50, **details)
        self._groups.inventory(put)

    def _remove_item(self, item):
        self._groups.inventory(self._commands.RemoveItem(None, None, item))

    def buy_drop(self):
        """Check out before an item goes on sale, and again around that time."""
        groups = self._groups
        self._put_item("drop", available_from=groups.time + 30)
        for _ in range(2):
            self._order_as_guest(drop=1)
            groups.time += groups.pick(29, 30)
        self._remove_item("drop")

    def choose_grind(self):
        """Order two choices, one of which may be unlisted, and swap one unit."""
        groups, commands = self._groups, self._commands
        details = groups.module("shop.catalogue.details")
        field = details.TextField("Grind", 20, required=True, choices=GRINDS)
        for item in (COFFEE, "decaf"):
            self._put_item(item, text_field=field)
        user, session = groups.unique("~guest"), groups.unique("session")
        groups.shard(commands.CreateGuest(user, session))
        for text in (GRINDS[0], groups.pick(*GRINDS[1:] * 3, "Coarse")):
            groups.shard(
                commands.AddToCart(session, groups.key(), COFFEE, 1, text=text)
            )
        order = self._finish(user, groups.shard(self._begin_checkout(session)))
        if order is not None:
            self._swap_choice(order, groups.pick(*GRINDS, "Coarse"))
        for item in (COFFEE, "decaf"):
            self._remove_item(item)

    def _swap_choice(self, order, old_text):
        groups, commands = self._groups, self._commands
        texts = groups.module("shop.carts.texts")
        old = texts.encode_texts((texts.LineText(old_text, 1),), 1)
        swap = (commands.RequestedSwap(COFFEE, 1, "decaf"),)
        begun = self._by_staff(
            commands.BeginSwap, order, "hash", swap, (None,), old_texts=(old,)
        )
        if type(begun).__name__ == "SwapBegun":
            messages = groups.module("shop.swaps.messages")
            stock = replace(messages.stock_command(begun), group_id="shard")
            groups.shard(messages.finish_command(begun, groups.inventory(stock)))

    def exceed_limits(self):
        """Provoke the rejections that random actions seldom reach."""
        groups, commands = self._groups, self._commands
        light, other, heavy = ITEMS[:3]
        for item, grams in ((light, 1), (other, 1), (heavy, 3000)):
            self._remove_item(item)
            self._put_item(item, weight_grams=grams, requires_shipping=True)
        for _ in range(3):
            self._order_as_guest(**{heavy: 1})
            _, order = self._order_as_guest(**{light: 6})
            if order is None:
                continue
            self._by_staff(commands.ConfirmPayment, order, order.total, "From Ann")
            abroad = {"name": "Ann", "line1": "Rue 1", "country": "FR"}
            self._correct(order, postal_address=abroad)
            for _ in range(groups.pick(0, 3)):
                self._swap(order, (light, 1, other))
            for _ in range(4):
                self._by_staff(commands.RefundOrder, order, amount=1)

    # --- Accounts --------------------------------------------------------------------

    def _sign_up(self):
        """Create an account with an email address. Return its name and session."""
        groups, commands = self._groups, self._commands
        user, session = groups.unique("user"), groups.unique("session")
        groups.shard(commands.CreateAccount(user, "hash", None, email=EMAILS[0]))
        checks = groups.some(0.5, is_common=(True,), is_first_check=(True,))
        groups.shard(commands.OpenSession(user, "hash", session, **checks))
        return user, session

    def keep_order(self):
        """Keep an order for an account of this shard or another, then delete that."""
        groups, commands = self._groups, self._commands
        user, session = self._sign_up()
        _, order = groups.pick(*self._orders[-4:])
        link = order.id, groups.pick(*[self._row(order).access_key or ""] * 5, "wrong")
        alias, ticket = groups.pick(*ALIASES), groups.time + groups.pick(0, -(10**6))
        owner = groups.pick({"session": session}, {"alias": alias, "ticket": ticket})
        groups.shard(commands.KeepOrder(*link, **owner))
        groups.shard(commands.FenceAlias(alias, ticket))
        for shard in ("s2", "s3"):
            issued = groups.shard(commands.AddOtherShard(session, shard))
        if groups.chance(0.6):
            fenced = issued.number - groups.chance(0.3)
            groups.shard(commands.DeleteAccount(user, fenced))

    def change_email(self):
        """Change an account's password and email address, and its order's address."""
        groups, commands = self._groups, self._commands
        user, session = self._sign_up()
        groups.shard(commands.AddToCart(session, None, "A", 1))
        order = self._finish(user, groups.shard(self._begin_checkout(session)))
        for _ in range(groups.pick(1, 5) if order else 0):
            digest = self._digest(order) if groups.chance(0.9) else "outdated"
            contact = self._contact_with(order, email=f"{groups.unique('a')}@a.example")
            change = digest, contact, "ann", groups.unique("link")
            by = groups.pick(None, None, "boss")
            groups.shard(commands.ChangeOrderEmail(order.id, user, *change, by))
        groups.shard(commands.ChangeAccount(user, EMAILS[1], groups.pick(*EMAILS, "")))
        password = {"was": "hash", "session": session, "is_common": groups.chance(0.5)}
        groups.shard(commands.SetPassword(user, "hash", **password))

    # --- Orders that staff enter -----------------------------------------------------

    def _contact_with(self, order, **fields):
        return json.dumps(json.loads(self._row(order).contact or "{}") | fields)

    def _correct(self, order, **fields):
        contact = self._contact_with(order, **fields)
        correction = "hash", self._digest(order), contact, "ann", "key"
        self._by_staff(self._commands.CorrectOrder, order, *correction)

    def _enter_for(self, command, email, *, user=None, code=None, units=1, **entry):
        """Enter rings for an email address. They are paid, unless they are invoiced."""
        groups, commands = self._groups, self._commands
        on_invoice = "invoice_days" in entry
        price = 0 if "returned" in entry else 900
        staff = groups.module("shop.pricing.results").StaffChoice(
            (price,), 0, not on_invoice, None, True
        )
        method = "bank_transfer" if on_invoice else None
        choice = commands.Choice(
            "DE", None, None, code, method, staff, on_invoice=on_invoice
        )
        begin = command(
            None,
            "key",
            None,
            contact=json.dumps({"name": "Ann", "email": email}),
            access_key=groups.unique("link"),
            currency="EUR",
            decimals=2,
            choice=choice,
            username=groups.unique("~staff"),
            lines=(commands.RequestedLine(ENGRAVED, units),),
            entry=groups.module("shop.orders.results").StaffEntry(
                "boss", None if on_invoice else "cash", **entry
            ),
            arguments="hash",
            user=user,
        )
        return self._finish(begin.username, groups.shard(begin))

    def sell_on_invoice(self):
        """Ship an account's order on invoice, and try to delete the debtor."""
        groups, commands = self._groups, self._commands
        user, _ = self._sign_up()
        self._put_item(ENGRAVED)
        terms = {"user": user, "invoice_days": groups.pick(14, 30)}
        order = self._enter_for(commands.BeginStaffOrder, EMAILS[0], **terms)
        if order is None:
            return
        self._by_staff(commands.MarkOrder, order, "shipped")
        if groups.chance(0.3):
            self._correct(order, email=EMAILS[1])
        if groups.chance(0.4):
            self._by_staff(commands.ConfirmPayment, order, order.total, "From Ann")
        groups.shard(commands.DeleteAccount(user))

    def pack_order(self):
        """Pack and ship as a packer, who can neither pass a hold nor undo a step."""
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        self._pay(order)
        if groups.chance(0.3):
            self._sync_holds(order, "manual")
        self._by_staff(commands.MarkOrder, order, "packed", as_packer=True)
        self._by_staff(commands.ShipOrder, order, as_packer=True)
        self._by_staff(commands.MarkOrder, order, "open", as_packer=True)

    def refund_twice(self):
        """Refund what a colleague has just refunded, or what Stripe is refunding."""
        groups, commands = self._groups, self._commands
        _, order = groups.pick(*self._orders[-4:])
        self._pay(order)
        if groups.chance(0.5):
            self._apply(commands.UpdateShippingHold(order.id, True))
        for _ in range(2):
            self._by_staff(commands.RefundOrder, order, amount=1, expected_refunds=0)

    def refund_exchange(self):
        """Exchange units of a discounted order, and then refund or cancel it."""
        groups, commands = self._groups, self._commands
        code = groups.pick(*CODES[:2])
        groups.inventory(commands.PutDiscount(None, None, code, "10"))
        terms = {"code": code, "units": 2}
        original = self._enter_for(commands.BeginStaffOrder, EMAILS[0], **terms)
        if original is None:
            return
        self._by_staff(commands.MarkOrder, original, "shipped")
        ring = (commands.RequestedLine(ENGRAVED, 1),)
        terms = {"copied_from": original.id, "returned": ring}
        for _ in range(groups.pick(1, 2)):
            terms["restock_returned"] = groups.chance(0.7)
            free = self._enter_for(commands.BeginFollowUp, EMAILS[0], **terms)
        for _ in range(groups.pick(0, 1, 2) if free else 0):
            self._by_staff(commands.RefundOrder, original, ring, exchange=free.id)
        self.follow_orders()
        if groups.chance(0.5):
            self._by_staff(commands.RefundOrder, original, ring)
        self._by_staff(commands.CancelOrder, original)

    def _enter_with_addition(self):
        commands = self._commands
        first = self._enter_for(commands.BeginStaffOrder, EMAILS[0])
        if first is None:
            return None, None
        terms = {"copied_from": first.id, "ships_with": True}
        return first, self._enter_for(commands.BeginAddition, EMAILS[0], **terms)

    def change_linked_order(self):
        """Correct, track or replace an order with an addition, which causes a step."""
        groups, commands = self._groups, self._commands
        first, addition = self._enter_with_addition()
        if addition is None:
            return
        match groups.random.randrange(3):
            case 0:
                self._correct(first, name="Anne", **groups.some(0.5, email=EMAILS))
            case 1:
                for order in (first, addition):
                    self._by_staff(commands.MarkOrder, order, "shipped", "T-1")
                self._by_staff(commands.MarkOrder, first, "shipped", "T-2")
            case _:
                replaced = groups.pick(first, addition)
                self._by_staff(commands.CancelOrder, replaced)
                terms = {"copied_from": replaced.id, "replaces": True}
                self._enter_for(commands.BeginFollowUp, EMAILS[0], **terms)
        if groups.chance(0.3):
            self._correct(addition, phone="030 1234567")
        self.follow_orders()

    def follow_orders(self):
        groups = self._groups
        tables = groups.all["shard"].release.tables
        build_command = groups.module("shop.orders.steps.runner")._build_command
        for step in groups.module("shop.orders.steps.tables").find_all(tables):
            self._apply(build_command(tables, step, groups.unique("link")))

    def migrate_orders(self):
        """Migrate an addition that has its own guest, as those of older releases do.

        The migration changes nothing in a shard that has begun at format version 15.
        """
        groups, commands = self._groups, self._commands
        _, original = self._order_as_guest(A=1)
        if original is None:
            return
        self._by_staff(commands.ConfirmPayment, original, original.total, "From Ann")
        terms = {"copied_from": original.id, "ships_with": True}
        addition = self._enter_for(commands.BeginAddition, EMAILS[1], **terms)
        if addition is None:
            return
        self._correct(addition, email=EMAILS[0])
        if groups.chance(0.6):
            self._by_staff(commands.IssueInvoice, original, False)
            for order in (original, addition):
                self._by_staff(commands.MarkOrder, order, "shipped", note="For Ann")
            groups.shard(commands.EraseGuestOrder(original.id, self._digest(original)))
        for order in (original, addition):
            index = self._row(order).log_index
            if order is addition or self._row(order).username == "~":
                groups.shard(commands.MigrateOrder(original.id, index))
        groups.shard(commands.RecordMigration(index + 1))
