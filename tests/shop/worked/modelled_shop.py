"""A shop whose random orders are compared with the independent price model."""

from collections import defaultdict
from fractions import Fraction
from random import Random

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.sales.job import SalesJob
from cartnet.verification import price_model
from cartnet.verification.price_model import Amounts, round_half_up, to_rate
from cartnet.verification.workload import offers
from cartnet.verification.workload.choices import ADDRESSES
from cartnet.verification.workload.owner import CODES, TAX_RATES
from tests.shop.books.bookshop import Bookshop
from tests.shop.memory import EPOCH

ITEMS = ("cap", "map", "pen", "tea", "top")
SEEDS = [0, 1, *(pytest.param(n, marks=pytest.mark.full) for n in range(2, 40))]


class ModelledShop(Bookshop):
    """Makes random changes through the API, and keeps them for the model."""

    def __init__(self, seed):
        super().__init__()
        self.random = Random(seed)
        self.edits = defaultdict(list)
        self.sales, self.codes, self.table = [], {}, []
        self.sales_job = SalesJob(self.job_context(self.logged))
        self.sales_job.on_elected()
        self.includes_tax = seed % 2 == 0
        self.change_terms()
        for item in ITEMS:
            self.edit(item)

    def next_second(self):
        """Begin a new second, so that the time of the next call is certain."""
        self.clock.advance(1.01 - self.clock.seconds() % 1)
        return EPOCH + int(self.clock.seconds())

    def on_sale(self, item, at):
        return price_model.on_sale(self.edits[item][-1][1], self.sales, at)

    def edit(self, item, price=None, **given):
        random = self.random
        old = self.edits[item][-1][1] if self.edits[item] else {}
        fields = {
            **offers.draw_details(random),
            **offers.draw_shipping_details(random),
            "tax_class": random.choice(("standard", "reduced", "unknown")),
            "weight_grams": random.choice((0, 400)),
            "requires_shipping": random.random() < 0.85,
            **given,
        }
        if price is None:
            price = random.choice((0, 1, 50, 100, 999, random.randrange(20_000)))
            price = random.choice((price, old.get("price", price)))
        now = self.next_second()
        if not old:
            self.staff("put_item", item=item, name=item, price=price, stock=10_000)
        change = {"item": item, "regular_price": price, **fields}
        self.staff("change_item", **change)
        self.edits[item].append((now, {**old, **fields, "id": item, "price": price}))

    def add_sale(self, unit_seconds):
        random = self.random
        starts_at = self.next_second() + random.randrange(3) * unit_seconds
        sale = {
            **offers.draw_selection(random, ITEMS),
            "percent": random.choice((*offers.PERCENTAGES, "50", "99.99")),
            "starts_at": starts_at,
            "ends_at": starts_at + random.randint(1, 9) * unit_seconds,
        }
        excluded = offers.draw_exclusion(random, ITEMS) if random.random() < 0.3 else {}
        self.staff("put_sale", sale=f"sale {len(self.sales)}", **sale, **excluded)
        pairs = [(key.removeprefix("excluded_"), n) for key, (n,) in excluded.items()]
        self.sales.append({**sale, "excluded": dict.fromkeys(pairs, 0)})

    def change_terms(self):
        random = self.random
        self.includes_tax = not self.includes_tax
        parcel = {"id": "parcel", "countries": ["DE", "US"], "max_weight_grams": 3_000}
        freight = {"id": "freight", "countries": ["US", "*"], "free_from": 9_000}
        methods = [each | offers.draw_regions(random) for each in (parcel, freight)]
        self.terms = self.change_settings(
            **offers.SHOP_ADDRESS,
            prior_prices=True,
            prices_include_tax=self.includes_tax,
            tax_rates=random.choice(
                (TAX_RATES, [*TAX_RATES, {"country": "US", "rate": "3"}])
            ),
            shipping_tax=random.choice(("goods", "goods", "none", "reduced")),
            shipping_methods=[
                {**each, "name": each["id"], "price": random.randrange(1, 2_000)}
                | offers.draw_shipping_rules(random)
                for each in (*methods, {"id": "pickup", "pickup": True})
            ],
        )
        for name, terms in CODES.items():
            code = self.codes[name] = terms | offers.draw_selection(random, ITEMS)
            if "free_shipping" in code:
                code["shipping_methods"] = random.choice(([], ["parcel"], ["freight"]))
            self.staff("put_discount", code=name, **code)
        self.table, batch = offers.draw_tax_table(random), str(self.terms["version"])
        self.staff("stage_tax_rates", batch=batch, rates=offers.to_staged(self.table))
        self.staff("switch_tax_table", batch=batch, rows=len(self.table))

    def sell(self):
        """Check out a random cart. Return the order and its figures, unless refused."""
        random = self.random
        items = random.sample(ITEMS, random.randint(1, 4))
        units = {item: random.choice((1, 2, 3, 7)) for item in items}
        for item, quantity in units.items():
            self.ask("add_to_cart", self.ada, item=item, quantity=quantity)
        place = random.choice((*ADDRESSES, *offers.US_ADDRESSES))
        args = {
            "address": {"name": "Ada", "line1": "1 Main St", **place},
            "shipping_method": random.choice((None, None, "freight", "pickup")),
            "discount_code": random.choice((None, *CODES)),
        }
        now = self.next_second()
        lines = [(self.on_sale(item, now), count) for item, count in units.items()]
        code = self.codes.get(args["discount_code"])
        model = price_model.price_order(
            lines, self.terms, place | args, code, self.table
        )
        if not isinstance(model, Amounts):
            for call in ("quote", "checkout"):
                with pytest.raises(ApiError) as refused:
                    self.ask(call, self.ada, **args)
                assert refused.value.details["reason"] in model
            for item in units:
                self.ask("remove_from_cart", self.ada, item=item)
            return None
        quote = self.ask("quote", self.ada, **args)
        assert_figures(quote, model)
        assert quote["shipping_method"] == model.shipping_method
        order = self.ask("checkout", self.ada, expected_total=model.total, **args)
        assert price_model.days_of(order.get("shipping_method") or {}) == model.days
        return order, model

    def enter(self):
        """Enter a paid order with changed prices as staff, in the manner of `sell`."""
        random = self.random
        lines = [
            {"item": item, "quantity": random.choice((1, 2, 3, 7))}
            for item in random.sample(ITEMS, random.randint(1, 4))
        ]
        for line in random.sample(lines, random.randint(1, len(lines))):
            line["price"] = random.choice((0, 1, 333, random.randrange(20_000)))
        place = random.choice((*ADDRESSES, *offers.US_ADDRESSES))
        delivery = {
            "shipping_method": random.choice((None, "freight", "pickup")),
            "shipping_price": random.choice((None, 0, random.randrange(2_000))),
        }
        args = {
            "lines": lines,
            "address": {"name": "Ada", "line1": "1 Main St", **place},
            "discount_code": random.choice((None, *CODES)),
            "paid": {"by": "cash"},
            **random.choice((delivery, delivery, {"handed_over": True})),
        }
        now = self.next_second()
        priced = [
            (
                price_model.at_staff_price(
                    self.on_sale(ln["item"], now), ln.get("price")
                ),
                ln["quantity"],
            )
            for ln in lines
        ]
        code = self.codes.get(args["discount_code"])
        model = price_model.price_order(
            priced, self.terms, place | args, code, self.table
        )
        key = f"order at {now}"
        if not isinstance(model, Amounts):
            for call in ("quote_order", "create_order"):
                with pytest.raises(ApiError) as refused:
                    self.staff(call, key=key, expected_total=0, **args)
                assert refused.value.details["reason"] in model
            return None
        quote = self.staff("quote_order", **args)
        assert_figures(quote, model)
        assert quote["shipping_method"] == model.shipping_method
        order = self.staff("create_order", key=key, expected_total=model.total, **args)
        assert price_model.days_of(order.get("shipping_method") or {}) == model.days
        return order, model

    def sell_for_money(self, by_staff):
        """Return a paid order and its figures, unless it was refused or is free."""
        sale = self.enter() if by_staff else self.sell()
        if not (sale and sale[0]["total"]):
            return None
        if not by_staff:
            self.pay(sale[0])
        return sale

    def stop(self):
        self.sales_job.on_step_down()
        super().stop()


def assert_figures(shown, model):
    """Compare a quote or an invoice with the model's figures."""
    assert (shown["total"], shown.get("tax_place")) == (model.total, model.tax_place)
    assert [
        (each["total"], to_rate(each.get("tax_rate")), each.get("discount", 0))
        for each in shown["lines"]
    ] == model.lines
    assert {
        to_rate(each["rate"]): (each["net"], each["tax"])
        for each in shown["taxes"]
        if each["rate"] and (each["net"] or each["tax"])
    } == model.taxes


def refund_units(shop, order, model):
    """Refund some units at the price that was paid for them, and return the sum."""
    refunded = 0
    for line, (paid, _, _) in zip(order["lines"], model.lines, strict=True):
        units = shop.random.randint(0, line["quantity"])
        share = round_half_up(Fraction(paid * units, line["quantity"]))
        if share:
            lines = [{"item": line["item"], "quantity": units}]
            assert shop.refund(order, lines=lines)["refunds"][-1]["amount"] == share
            refunded += share
    return refunded
