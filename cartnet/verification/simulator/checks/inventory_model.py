"""A reference model of the inventory group, written without SQL or production code.

It calculates flat shipping and tax itself. Once the owner has saved settings, it
accepts the amounts that the production code calculates, and ``offers.py`` compares them
with those of the price model.
"""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from fractions import Fraction
from hashlib import sha256
from typing import Any, Final, NamedTuple

import msgspec

from cartnet.base import versions
from cartnet.base.limits import STOCK_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.verification import price_model
from cartnet.verification.price_model import Amounts, Json, price_order, round_half_up
from cartnet.verification.simulator.catalogue_limits import CatalogueLimits
from cartnet.verification.simulator.checks import succession_model
from cartnet.verification.simulator.checks.import_model import ImportModel
from cartnet.verification.simulator.checks.log_model import LogModel
from cartnet.verification.simulator.checks.offers_model import OffersModel
from cartnet.verification.simulator.checks.order_changes import stock as swap_rules
from cartnet.verification.simulator.checks.order_changes.model import Verdict
from cartnet.verification.simulator.checks.order_changes.stock import (
    OrderKey,
    StockSwapModel,
)
from cartnet.verification.simulator.checks.order_model import Purchase
from cartnet.verification.simulator.visit_model import VisitModel
from cartnet.verification.workload import scope
from cartnet.verification.workload.item_reads import Table
from cartnet.verification.workload.models import (
    adjusted,
    delivered,
    imported,
    single_changes,
)

INITIAL_TABLE: Final = {
    item: (price, stock) for item, price, stock in scope.INITIAL_STOCK
}
"""The price and stock of each item in a new inventory."""

DAY_SECONDS: Final = 24 * 3600

_STAFF_FIELDS: Final = ("prices", "shipping_price", "paid", "handed_over")
"""The first elements of the array that holds the terms of a staff order."""


class TokenModel(NamedTuple):
    """An API token's name, permissions and expiry time."""

    name: str
    rights: set[str]
    ends_at: int


class StockChange(NamedTuple):
    """A change of stock that no response shows: a restock or a swap.

    :ivar lines: the units added to each item's stock. Taken units are negative.
    """

    log_index: int
    order: OrderKey
    lines: list[tuple[str, int]]


class PricedCheckout(NamedTuple):
    """The production code's decision on a checkout, and the price model's result.

    :ivar tax_batch: the tax table in which the leader looked up the address.
    """

    decision: Json
    expected: Amounts | set[str]
    items: list[Json]
    choice: Json
    code: Json
    tax_batch: str | None


class InventoryModel(LogModel):
    """The inventory's expected state, with its item table at every index.

    :ivar limits: the catalogue's limits, or None if the simulated catalogue stays far
        below them.
    :ivar table: the stored price and the stock of each item.
    :ivar contacts: each checkout's address, which the caller takes from the shards.
    :ivar checkouts: the checkouts that the last entry priced under saved settings.
    :ivar early_checkouts: the number of checkouts in the last entry that came before an
        item's ``available_from``.
    :ivar sold_items: the items that the last entry sold.
    :ivar sold: the units of each item allocated to orders and not restocked.
    :ivar allocations: the stock allocated to each order at its checkout.
    :ivar units: the units of each order after its swaps.
    :ivar swaps: the decisions on swaps, by shard id and swap id.
    :ivar verdicts: the verdict on the last entry, if it decided on a swap.
    :ivar stock_changes: all restocks and swaps, oldest first.
    :ivar tax_terms: a value for each order, which is equal for two with the same items
        and address if no setting or tax rate changed between them.
    :ivar preorder_dates: the date that was promised, by order and item.
    :ivar text_fields: the field that the item had when it was sold, by order and item.
    :ivar restocks: the log index of each restock, by order and refund. The refund is
        None for the restock of a whole order.
    :ivar restocked_units: the units of each order that its refunds or its cancellation
        have restocked.
    :ivar exchanged_units: the units of each order that its exchanges have restocked.
    :ivar settings: the saved settings; empty while the configuration file applies.
    :ivar code_uses: the discount code that each order currently counts towards.
    :ivar single_uses: the code and address of those uses that cannot be repeated.
    :ivar sales: the new sales in the last entry, as the production code decided them.
        Only sales under saved settings are included. One whose code had to be checked
        also has the number of that code's ``earlier_uses``.
    :ivar batch: the kinds of decision that the last entry made, if it was a batch.
    :ivar feed: the shard id and event number of each order feed event, from offset 1.
    :ivar subscriber_offsets: the last feed offset delivered to each subscriber.
    :ivar tokens: the API tokens, by hash.
    :ivar accounts: the password hash of the operator's account and the idempotency key
        that created it, once that account exists.
    :ivar keys: the call for which each of the operator's idempotency keys was used.
    """

    def __init__(self, limits: CatalogueLimits | None = None) -> None:
        super().__init__()
        self.limits = limits
        self.imports = ImportModel(0 if limits is None else limits.idle_seconds)
        self.sold_items: list[str] = []
        self.early_checkouts = 0
        self.table: Table = {}
        self.sold: dict[str, int] = defaultdict(int)
        self.allocations: dict[OrderKey, Purchase] = {}
        self.preorder_dates: dict[tuple[OrderKey, str], str] = {}
        self.text_fields: dict[tuple[OrderKey, str], Json] = {}
        self.tax_terms: dict[OrderKey, object] = {}
        self.restocks: dict[tuple[OrderKey, int | None], int] = {}
        self.units: dict[OrderKey, Counter[str]] = {}
        self.swaps: dict[tuple[str, int], StockSwapModel] = {}
        self.verdicts: list[Verdict] = []
        self.stock_changes: list[StockChange] = []
        self.exchanged_units: dict[OrderKey, Counter[str]] = defaultdict(Counter)
        self.restocked_units: dict[OrderKey, Counter[str]] = defaultdict(Counter)
        self.settings: dict[str, Any] = {}
        self.offers = OffersModel()
        self.visits = VisitModel()
        self.contacts: dict[OrderKey, Json] = {}
        self.checkouts: list[PricedCheckout] = []
        self.code_uses: dict[OrderKey, str] = {}
        self.single_uses: dict[OrderKey, tuple[str, str]] = {}
        self.sales: list[dict[str, Any]] = []
        self.batch: set[str] = set()
        self._settings_version = 0
        self.feed: list[tuple[str, int]] = []
        self.subscriber_offsets: dict[str, int] = {}
        self.tokens: dict[str, TokenModel] = {}
        self.accounts: dict[str, tuple[str, str | None]] = {}
        self.keys: dict[str, str] = {}
        self._deliveries: dict[str, tuple[int, int]] = {}
        self._initialised = False
        self._refused: set[OrderKey] = set()
        self._finished: dict[str, int] = defaultdict(int)
        self._staged: dict[str, dict[int, Any]] = defaultdict(dict)
        self._published: dict[str, int] = defaultdict(int)
        self._last_order_number = 0
        self._sessions: set[str] = set()
        self._indexes: list[int] = [0]
        self._tables: list[Table] = [{}]

    @property
    def shown(self) -> Table:
        """The price and stock of each item as reads show them, with any sale."""
        return self._tables[-1]

    def at(self, revision: int) -> Table:
        return self._tables[bisect_right(self._indexes, revision) - 1]

    def since(self, revision: int) -> list[Table]:
        """Return the item table at a revision, and after each later change."""
        return self._tables[bisect_right(self._indexes, revision) - 1 :]

    def next_change(self, revision: int) -> int | None:
        """Return the first index after a revision at which the item table changed."""
        return next((each for each in self._indexes if each > revision), None)

    def is_small(self, table: Table) -> bool:
        return self.limits is None or len(table) <= self.limits.small_items

    def apply(self, index: int, payload: bytes) -> None:
        command = self.read(payload)
        kind, self.sales, self.batch = command.pop("do"), [], set()
        self.sold_items, self.checkouts, self.imports.event = [], [], None
        self.verdicts, self.early_checkouts = [], 0
        if kind == "found":
            if not self._initialised:
                self._initialised = True
                self._reset()
        elif kind == "set_operator_password":
            if not self.accounts or command.get("replace"):
                self.accounts["operator"] = command["password_hash"], None
        elif self._initialised and kind not in ("note_ahead", "record_currency"):
            before = dict(self.offers.items)
            self._dispatch(index, kind, command)
            if kind in succession_model.COMMANDS:
                succession_model.pass_on(self.offers, before, kind, self.date)
            if paths := self.imports.follow_rename(self.outcome.cursor):
                self.offers.swap_categories(*paths)
        shown = {
            item: (self.offers.on_sale(item)["price"], stock)
            for item, (_, stock) in self.table.items()
        }
        if shown != self.shown:
            self._indexes.append(index)
            self._tables.append(shown)

    def _dispatch(self, index: int, kind: str, command: dict[str, Any]) -> None:
        match kind:
            case "open_session":
                account = self.accounts.get(command["username"])
                if account is not None and account[0] == command["password_hash"]:
                    self._sessions.add(command["session"])
            case "close_session":
                self._sessions.discard(command["session"])
            case "take":
                result = self.outcome.result
                is_decided = not isinstance(result, CommandRejected)
                decision = msgspec.to_builtins(result) if is_decided else None
                self._allocate(index, decision, **command)
            case "take_batch":
                decisions = msgspec.to_builtins(self.outcome.result)["decisions"]
                self.batch = {each["type"] for each in decisions if each is not None}
                for take, decision in zip(command["takes"], decisions, strict=True):
                    del take["do"]
                    self._allocate(index, decision, **take)
            case "take_back":
                self._restock(index, **command)
            case "swap_stock":
                self._swap(index, command)
            case (
                "save_settings"
                | "put_discount"
                | "remove_discount"
                | "set_next_order_number"
                | "put_sale"
                | "remove_sale"
                | "rename_category"
                | "switch_tax_table"
                | "remove_tax_table"
            ):
                self._change_terms(kind, command)
            case "advance_sales":
                self.offers.change_sales(kind, command, self.date)
            case "advance_item_sales":
                self.offers.open_items(self.table, self.date)
            case "stage_tax_rates":
                self.offers.stage_rates(**command)
            case "discard_tax_rates" | "forget_code_uses":
                pass
            case (
                "record_unmatched_payment"
                | "resolve_unmatched_payment"
                | "dispute_unmatched_payment"
            ):
                pass
            case "put_staff" | "remove_staff" | "remove_owner_notices" | "save_alarm":
                pass
            case "claim_daily_mail" | "clear_daily_notices":
                pass
            case "record_visits":
                self.visits.record(self.date, **command)
            case "record_app_use" | "warn_of_token_expiry":
                pass
            case (
                "store_product_review"
                | "erase_order_reviews"
                | "add_uploaded_reviews"
                | "remove_uploaded_reviews"
            ):
                pass  # Reviews have checks of their own.
            case (
                "queue_review_requests" | "take_review_request" | "defer_review_request"
            ):
                pass  # So have the requests for them.
            case (
                "create_unsubscribe_key"
                | "record_unsubscribe"
                | "finish_unsubscribe"
                | "erase_unsubscribe"
            ):
                pass  # So have unsubscribes.
            case "number_documents" | "reconcile_ledger":
                pass  # The ledger has checks of its own.
            case "start_invoice_series" | "change_product_review":
                self.keys.setdefault(command["key"], kind)
            case "place_events":
                group_id = command["group_id"]
                for number in range(self._published[group_id], command["events"]):
                    self.feed.append((group_id, number + 1))
                    self._published[group_id] = number + 1
            case "note_receiver":
                name, offset = command["name"], command.get("place", 0)
                known = self.subscriber_offsets.get(name)
                first = len(self.feed)
                self.subscriber_offsets[name] = (
                    first if known is None else max(known, offset)
                )
            case "create_token" | "remove_token":
                if command["session"] in self._sessions:
                    self._manage_token(kind, command)
            case "stage_items" | "import_items":
                if self._may_change(command["session"]):
                    self._import(kind, command)
            case (
                "begin_import" | "add_import_items" | "commit_import" | "cancel_import"
            ):
                if self._may_change(command["session"]) and self._may_be_large():
                    self._change_job(kind, command)
            case "add_delivery":
                self._deliver(command["quantities"], command.get("add_again", 0))
            case "continue_import":
                self.imports.step(self.outcome.cursor, self.time)
            case "set_stock":
                self._change(index, kind, command)
            case _:
                self._change_once(index, kind, command)

    def _deliver(self, quantities: dict[str, int], add_again: int) -> None:
        """Add a delivery if ``add_again`` allows it. No client sends corrections."""
        earlier = (self._deliveries.get(item, (0, 0)) for item in quantities)
        if any(
            times > add_again and at > self.time - DAY_SECONDS for times, at in earlier
        ):
            return
        if table := delivered(self.table, quantities):
            self.table = table
            self._deliveries |= dict.fromkeys(quantities, (add_again + 1, self.time))

    def _change_terms(self, kind: str, command: dict[str, Any]) -> None:
        if command["key"] in self.keys:
            return
        self.keys[command["key"]] = kind
        if kind == "put_discount":
            self.offers.put_code(command)
        elif kind == "remove_discount":
            self.offers.codes.pop(name := command["code"], None)
            uses = self.single_uses.items()
            self.single_uses = {order: use for order, use in uses if use[0] != name}
        elif kind == "set_next_order_number":
            last = max(self._last_order_number, command["number"] - 1)
            self._last_order_number = last
        elif kind in ("put_sale", "remove_sale"):
            self.offers.change_sales(kind, command, self.date)
        elif kind == "rename_category":
            if batch := getattr(self.outcome.result, "batch", None):
                self.imports.begin_rename(batch, command, self.time)
        elif kind in ("switch_tax_table", "remove_tax_table"):
            # The model does not predict when an idle batch is discarded.
            if not isinstance(self.outcome.result, CommandRejected):
                self.offers.switch_table(command.get("batch"))
        elif command["expected_version"] == self._settings_version:
            self._settings_version += 1
            self.settings = msgspec.json.decode(command["settings"])

    def _manage_token(self, kind: str, command: dict[str, Any]) -> None:
        if command["key"] is not None:
            self.keys[command["key"]] = kind
        named = [
            token
            for token, model in self.tokens.items()
            if model.name == command["name"] and model.ends_at > self.time
        ]
        if kind == "remove_token":
            for token in named:
                del self.tokens[token]
        elif not named:
            ends_at = self.time + command["days"] * DAY_SECONDS
            model = TokenModel(command["name"], {*command["rights"]}, ends_at)
            self.tokens[command["token"]] = model

    def _import(self, kind: str, command: dict[str, Any]) -> None:
        """Stage part of a catalogue import, or apply the import once all parts are
        staged.
        """
        parts = self._staged[command["batch"]]
        if kind == "stage_items":
            parts[command["part"]] = command["items"]
        elif [*sorted(parts)] == [*range(command["parts"])]:
            changes = [item for part in sorted(parts) for item in parts[part]]
            if not self._edit(changes):
                return
            parts[-1] = []  # Prevent the batch from being imported twice.
        if command["key"] is not None:
            self.keys[command["key"]] = kind

    def _change_job(self, kind: str, command: dict[str, Any]) -> None:
        items = self._resolve(command.get("items", []))
        job = self.imports.apply(
            kind, command | {"items": items}, self.table, self.time
        )
        if job is not None:
            changes = job.changes.values()
            self.table = imported(self.table, changes, replaces=job.replaces)
            self.offers.edit(changes, self.table, self.date)

    def _edit(self, changes: list[dict[str, Any]]) -> bool:
        """Change items atomically. Return False if the catalogue may not grow so."""
        for each in changes:
            price = self.table[each["item"]][0] if each["item"] in self.table else None
            if each.get("expected_price", price) != price:
                return True
            date = self.offers.items.get(each["item"], {}).get("preorder_date", "")
            if each.get("expected_preorder_date", date) != date:
                return True
        changes = self._resolve(changes)
        table = imported(self.table, changes)
        if may_grow := self._may_grow_to(table):
            self.table = table
            self.offers.edit(changes, table, self.date)
        return may_grow

    def _reset(self) -> None:
        self.table = dict(INITIAL_TABLE)
        self.offers.edit((), self.table, self.date)
        self.offers.items.clear()
        demo = [
            {"item": item, "price": price} for item, price, _ in scope.INITIAL_STOCK
        ]
        self.offers.edit(demo, self.table, self.date)

    def _may_grow_to(self, table: Table) -> bool:
        return self.is_small(table) or self._may_be_large()

    def _may_be_large(self) -> bool:
        """Return whether the catalogue may become large, and be imported by jobs.

        It may once the group has a minimum format version. A new shop of the previous
        release has none.
        """
        sql = "SELECT minimum_version FROM machine"
        return bool(self.outcome.cursor.execute(sql).fetchone()[0])

    def _resolve(self, changes: list[dict[str, Any]]) -> list[dict[str, Any]]:
        rows = self.outcome.cursor.execute("SELECT version FROM machine")
        is_new = rows.fetchone()[0] >= versions.V16
        return [self.offers.resolve(e, self.date, even_late=is_new) for e in changes]

    def _may_change(self, session: str | None) -> bool:
        if session is None or session in self._sessions:
            return True
        token = self.tokens.get(session)
        return (
            token is not None
            and token.ends_at > self.time
            and "catalogue" in token.rights
        )

    def _change_once(self, index: int, kind: str, command: dict[str, Any]) -> None:
        session, key = command.pop("session"), command.pop("key")
        if not self._may_change(session) or key in self.keys:
            return
        # If the catalogue may not grow yet, no outcome is stored for the idempotency
        # key, because the balancer retries the command with the same key.
        if self._change(index, kind, command) and key is not None:
            self.keys[key] = kind

    def _change(self, index: int, kind: str, command: dict[str, Any]) -> bool:
        """Apply an item command. Return False if the catalogue may not grow so."""
        table, item = self.table, command.get("item", "")
        match kind:
            case "put_item":
                return self._edit([command])
            case "change_item" | "set_stock" if item in table:
                return self._edit([command])
            case "change_items":
                changes = single_changes(command["items"])
                if all(each["item"] in table for each in changes):
                    return self._edit(changes)
            case "remove_item":
                table.pop(item, None)
                self.offers.edit((), table, self.date)
            case "change_stock" if item in table:
                price, count = table[item]
                if count + command["quantity_change"] >= 0:
                    table[item] = price, adjusted(count, command["quantity_change"])
            case "reset_inventory":
                if self.is_small(table) or self.imports.reset(index, self.time):
                    self._reset()
        return True

    def _allocate(
        self,
        at: int,
        decision: dict[str, Any] | None,
        group_id: str,
        index: int,
        lines: list[dict[str, Any]],
        expected_total: int | None,
        finished: int,
        numbered: bool = False,
        shipping: int | None = None,
        shipping_free_from: int | None = None,
        tax: int | None = None,
        itemised: bool = False,
        choice: Json | None = None,
        place: dict[str, Any] | None = None,
        code_use: Json | None = None,
        vat_place: Json | None = None,
        choice_checks: Json | None = None,
        expected_delivery: str | None = None,
    ) -> None:
        self._finished[group_id] = max(self._finished[group_id], finished)
        order = group_id, index
        if order in self.allocations:
            return
        if index <= self._finished[group_id] or order in self._refused:
            return
        tax_batch = None if place is None else place["batch"]
        chosen = self._choices(order, choice or {})
        code = self.offers.codes.get(name := chosen.get("discount_code", ""), {})
        looked_up = tax_batch, (code_use or {}).get("salt")
        if decision is None and looked_up != (self.offers.tax_batch, code.get("salt")):
            return  # The shard tries again, with the new tax table or salt.
        requested = [(line["item"], line["quantity"]) for line in lines]
        waits = any(self.offers.is_waiting(item, self.date) for item, _ in requested)
        if waits and "staff" not in chosen:
            self._refused.add(order)
            self.early_checkouts += 1
            return
        if any(self.table.get(item, (0, 0))[1] < count for item, count in requested):
            self._refused.add(order)
            return
        texted = [self.offers.items[ln["item"]] for ln in lines if "text_units" in ln]
        if "staff" not in chosen and not all("text_field" in each for each in texted):
            self._refused.add(order)
            return
        for each in texted:
            if choices := each.get("text_field", {}).get("choices"):
                check = (choice_checks or {}).get(each["id"])
                if check is None or not _digest(choices).startswith(check["digest"]):
                    return  # The shard tries again, with the new list.
                if not check["is_listed"] and "staff" not in chosen:
                    self._refused.add(order)
                    return
        cart = [(self.offers.on_sale(item, self.date), n) for item, n in requested]
        for n, price in enumerate(chosen.get("prices", ())):
            cart[n] = price_model.at_staff_price(cart[n][0], price), cart[n][1]
        priced = [(item["id"], count, item["price"]) for item, count in cart]
        if self.settings:
            assert decision is not None
            has_home_rates = vat_place is not None
            self._price(
                decision, cart, chosen, tax_batch, has_home_rates, expected_delivery
            )
            purchase = self._accept_amounts(decision, priced, chosen)
        else:
            purchase = _flat_purchase(priced, chosen, shipping, shipping_free_from, tax)
        if purchase is None or expected_total not in (None, purchase.total):
            self._refused.add(order)
            return
        if numbered:
            self._last_order_number += 1
            purchase = purchase._replace(number=self._last_order_number)
        if name and self._is_used(code, chosen, decision or {}):
            self.code_uses[order] = name
            is_first = (name, chosen["email"]) not in self.single_uses.values()
            if code.get("once_per_customer") and chosen["email"] and is_first:
                self.single_uses[order] = name, chosen["email"]
        self.allocations[order], self.units[order] = purchase, Counter(dict(requested))
        self.tax_terms[order] = (
            (self._settings_version, self.offers.tax_batch, chosen["postcode"]),
            tax,
            [self.offers.tax_history(item) for item, _ in requested],
        )
        for item, count in requested:
            price, stock = self.table[item]
            self.table[item] = price, adjusted(stock, -count)
            self.sold_items.append(item)
            self.sold[item] += count
            if field := self.offers.items[item].get("text_field"):
                self.text_fields[order, item] = field
            date = self.offers.items[item].get("preorder_date")
            if date and not chosen.get("handed_over"):
                self.preorder_dates[order, item] = date
        if "restock" in chosen:
            original, returned = chosen["restock"]
            self._put_back(at, (group_id, original), self.exchanged_units, returned)

    def _choices(self, order: OrderKey, choice: Json) -> Json:
        """Return the choices of a customer or of staff, with the buyer's details."""
        contact = self.contacts.get(order, {})
        return {
            **choice,
            **dict(zip(_STAFF_FIELDS, choice.get("staff", ()), strict=False)),
            "postcode": contact.get("postcode"),
            "email": contact.get("email", "").lower(),
        }

    def _is_used(self, code: Json, choice: Json, decision: Json) -> bool:
        """Return whether an allocated order counts towards its code."""
        if "staff_discount" in choice:  # A successor inherits any code that exists.
            return bool(code)
        if not code.get("free_shipping"):
            return True
        if choice.get("handed_over") or choice.get("shipping_price") is not None:
            return False
        method = decision.get("breakdown", {}).get("shipping_method", {}).get("id")
        covered = code.get("shipping_methods") or [method]
        return decision.get("shipping") is not None and method in covered

    def _price(
        self,
        decision: Json,
        cart: list[tuple[Json, int]],
        choice: Json,
        tax_batch: str | None,
        has_home_rates: bool,
        expected_delivery: str | None,
    ) -> None:
        name = _applied_code(choice)
        code = self.offers.codes.get(name, {})
        expected = price_order(
            cart,
            self.settings,
            choice,
            code,
            self.offers.tax_table,
            has_home_rates=has_home_rates,
        )
        items = [item for item, _ in cart]
        if name and not code:
            expected = {"code_unknown"}
        elif "uses" in code and [*self.code_uses.values()].count(name) >= code["uses"]:
            expected = {"code_used_up"}
        elif decision["type"] == "price_changed":
            pass  # An address is checked only once the total is accepted.
        elif (
            expected_delivery
            and isinstance(expected, Amounts)
            and self._digest_delivery(expected, items, choice)
            not in expected_delivery.split(".")
        ):
            expected = {"delivery_changed"}
        elif code.get("once_per_customer") and isinstance(expected, Amounts):
            if not choice["email"]:
                expected = {"code_needs_email"}
            elif (name, choice["email"]) in self.single_uses.values():
                expected = {"code_already_used"}
        self.checkouts.append(
            PricedCheckout(decision, expected, items, choice, code, tax_batch)
        )

    def _digest_delivery(
        self, amounts: Amounts, items: list[Json], choice: Json
    ) -> str:
        methods = {e["id"]: e for e in self.settings.get("shipping_methods", ())}
        dates = {item["id"]: item.get("preorder_date") for item in items}
        method = methods.get(amounts.shipping_method)
        offered = {e["id"]: e for e in self.settings.get("payment_methods", ())}
        default = "outside" if "outside" in offered else next(iter(offered), None)
        wanted = choice.get("payment_method") or default
        payment = offered.get(wanted) if amounts.total else None
        return price_model.digest_delivery(method, amounts.days, payment, dates)

    def _accept_amounts(
        self, decision: dict[str, Any], lines: list[tuple[str, int, int]], choice: Json
    ) -> Purchase | None:
        """Return the purchase as the production code priced it, or None if refused."""
        if decision["type"] != "taken":
            return None
        if code := _applied_code(choice):
            decision["earlier_uses"] = [*self.code_uses.values()].count(code)
        self.sales.append(decision)
        return Purchase.from_json(decision)._replace(lines=lines)

    def _restock(
        self,
        at: int,
        group_id: str,
        index: int,
        refund: int | None = None,
        lines: list[dict[str, Any]] | None = None,
        returns_code: bool = False,
    ) -> None:
        order = group_id, index
        if order not in self.allocations or (order, refund) in self.restocks:
            return
        ordered = self.units[order]
        units = (
            ordered if lines is None else {ln["item"]: ln["quantity"] for ln in lines}
        )
        self.restocks[order, refund] = at
        self._put_back(at, order, self.restocked_units, units.items())
        if returns_code or self.restocked_units[order] == ordered:
            self.code_uses.pop(order, None)
            self.single_uses.pop(order, None)

    def _put_back(
        self,
        at: int,
        order: OrderKey,
        counts: dict[OrderKey, Counter[str]],
        lines: Iterable[tuple[str, int]],
    ) -> None:
        """Count returned lines in ``counts``, and restock up to the ordered units."""

        def count_back() -> Counter[str]:
            returned = self.restocked_units[order] + self.exchanged_units[order]
            return returned & self.units[order]

        before = count_back()
        counts[order].update(dict(lines))
        self._change_stock(at, order, count_back() - before)

    def _swap(self, at: int, command: Json) -> None:
        if (swap := (command["group_id"], command["swap"])) in self.swaps:
            return
        decision = msgspec.json.decode(msgspec.json.encode(self.outcome.result))
        self.verdicts = [swap_rules.judge(self, command, decision)]
        order = command["group_id"], command["index"]
        units, dates = {}, {}
        if self.verdicts[0].refusal is None:
            units = swap_rules.count_net_units(command["swaps"])
            self.units[order] += Counter(units)
            self._change_stock(at, order, {item: -n for item, n in units.items()})
            for each in command["swaps"]:
                if date := self.offers.items.get(each["to"], {}).get("preorder_date"):
                    dates[each["to"]] = date
        self.swaps[swap] = StockSwapModel(at, order, decision, units, dates)

    def _change_stock(self, at: int, order: OrderKey, added: Mapping[str, int]) -> None:
        self.stock_changes.append(StockChange(at, order, [*added.items()]))
        for item, count in added.items():
            self.sold[item] -= count
            if item in self.table:
                price, stock = self.table[item]
                self.table[item] = price, min(adjusted(stock, count), STOCK_MAX)


def _digest(choices: list[str]) -> str:
    return sha256(msgspec.json.encode(choices)).hexdigest()


def _applied_code(choice: Json) -> str:
    """Return the code whose terms apply. A successor only records its original's."""
    return "" if "staff_discount" in choice else str(choice.get("discount_code", ""))


def _flat_purchase(
    lines: list[tuple[str, int, int]],
    choice: Json,
    shipping: int | None,
    free_from: int | None,
    tax: int | None,
) -> Purchase | None:
    """Price an order with flat shipping and one included tax rate, or refuse it."""
    values = [count * price for _, count, price in lines]
    cart = [({"id": item}, count) for item, count, _ in lines]
    given = choice.get("staff_discount", {})
    shares, reasons = price_model.share_discount(cart, values, given)
    if reasons:
        return None
    total = sum(values) - sum(shares)
    if choice.get("handed_over"):
        if total and not choice["paid"]:
            return None
        shipping = 0
    elif choice.get("shipping_price") is not None:
        shipping = choice["shipping_price"]
    elif shipping and free_from is not None and total >= free_from:
        shipping = 0
    total += shipping or 0
    if tax is not None:
        tax = round_half_up(Fraction(total * tax, 10_000 + tax))
    return Purchase(total, lines, None, shipping, tax)
