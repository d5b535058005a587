"""A workload client that runs sales and drops, restricts codes and loads tax tables."""

from typing import Any, Final, override

from cartnet.verification.workload import offers
from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME, PRICES
from cartnet.verification.workload.owner import CODES, TAX_RATES, Owner

_RENAME_ATTEMPTS: Final = 10

_SALES_MAX: Final = 100
"""The most sales to create. With more, the shop would drop or refuse some."""


class Marketer(Owner):
    """A second owner, who uses the features that the first one's writes must keep."""

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(context, profile, name="marketer")
        self._think_seconds = profile.think_seconds
        self._has_item_rates = True
        self._wall = context.environment.wall
        self._sales: list[dict[str, Any]] = []
        self._order_number = 0

    @override
    async def _manage(self) -> None:
        await self._schedule(self._new_sale())
        await self._change_welcome_code()
        steps = [self._change_settings, self._load_tax_table, self._restrict_code]
        steps += [self._change_welcome_code, self._raise_order_number]
        steps += [self._change_sales, self._edit_item, self._write_back] * 2
        steps += [self._rename] * 2
        steps += [self._schedule_drop, self._regroup, self._regroup, self._drop_variant]
        while not self.stopping:
            await self.random.choice(steps)()
            await self.pause(self.random.expovariate(1 / self._think_seconds))

    async def _write(self, call: str, **args: object) -> Operation:
        return await self.call(NAME, call, args, key=self.new_key())

    def _new_sale(self) -> dict[str, Any]:
        sale = offers.draw_selection(self.random, self.scope.items)
        percent = self.random.choice(offers.PERCENTAGES)
        self._sales.append({**sale, "sale": self.new_key(), "percent": percent})
        return self._sales[-1]

    async def _schedule(self, sale: dict[str, Any]) -> Operation:
        delay, now = self.random.randrange(3), int(self._wall())
        return await self._write(
            "put_sale",
            **sale,
            starts_at=now + delay if delay else None,
            ends_at=now + delay + self.random.randint(1, 3),
        )

    async def _change_sales(self) -> None:
        recent = self.random.choice(self._sales[-3:])
        match self.random.randrange(8):
            case 0 | 1 | 2 if len(self._sales) < _SALES_MAX:
                await self._schedule(self._new_sale())
            case 3:
                await self._schedule(recent)
            case 4:
                await self._write("put_sale", **recent)  # It gets no end.
            case 5:
                await self._write("remove_sale", sale=recent["sale"])
            case 6:
                excluded = offers.draw_exclusion(self.random, self.scope.items)
                ends_at = int(self._wall()) + 3
                await self._write("put_sale", **recent, **excluded, ends_at=ends_at)
            case 7:
                await self._write("put_sale", **recent, if_absent=True)

    async def _edit_item(self) -> None:
        item = self.random.choice(self.scope.items)
        details = offers.draw_details(self.random)
        if self.random.random() < 0.3:
            details["position"] = self.random.randrange(3)
        details |= offers.draw_shipping_details(self.random)
        await self._write("change_item", item=item, **details)

    async def _schedule_drop(self) -> None:
        """Make an item wait briefly, or postpone or end its wait."""
        delay = self.random.choice((None, 0, 1, 2, 2))
        time = 0 if delay is None else int(self._wall()) + delay
        item = self.random.choice(self.scope.items)
        await self._write("change_item", item=item, available_from=time)

    async def _regroup(self) -> None:
        """Move an item, or all variants of its product, to another group or to none."""
        read = await self.read_items()
        if read.outcome != "ok" or not (items := read.response["items"]):
            return
        item = self.random.choice(items)
        ids = [item["id"]]
        if "group" in item and self.random.random() < 0.7:
            ids = [each["id"] for each in items if each.get("group") == item["group"]]
        group = self.random.choice(("", "Shirt", "Cap", "Coat"))
        done = await self._write("change_items", items=[{"ids": ids, "group": group}])
        self.tally.reached["items were regrouped"] += done.outcome == "ok"

    async def _drop_variant(self) -> None:
        """Remove or move the only variant that has its product's categories."""
        *others, donor = self.scope.items
        heir, group = self.random.choice(others), self.new_key()
        categories = self.random.sample(offers.CATEGORIES, 2)
        for item, (first, *extra) in ((heir, [""]), (donor, categories)):
            fields = {"group": group, "category": first, "extra_categories": extra}
            if (await self._write("change_item", item=item, **fields)).outcome != "ok":
                return
        if self.random.random() < 0.5:
            await self._write("remove_item", item=donor)
        else:
            await self._write("change_items", items=[{"ids": [donor], "group": ""}])
        read = await self.read_items()
        self.tally.reached["a variant inherited a category"] += any(
            each["id"] == heir and each.get("category") == categories[0]
            for each in (read.response["items"] if read.outcome == "ok" else ())
        )

    async def _rename(self) -> None:
        """Put an item into a category, so that it exists, and rename the category."""
        category, other = self.random.sample(offers.CATEGORIES, 2)
        item = self.random.choice(self.scope.items)
        await self._write("change_item", item=item, category=category)
        to = self.random.choice((other, *[f"{category}{len(self._sales)}"] * 3))
        for _ in range(_RENAME_ATTEMPTS):  # It is refused while an import runs.
            done = await self._write("rename_category", category=category, to=to)
            if done.outcome != "refused":
                return

    async def _write_back(self) -> None:
        """Write the prices that a read has returned, as a careless program does."""
        read = await self.read_items()
        if read.outcome != "ok" or not read.response["items"]:
            return
        item = self.random.choice(read.response["items"])
        prices = {name: item.get(name) for name in ("price", "compare_at_price")}
        if self.random.random() < 0.3:
            prices["regular_price"] = self.random.choice(PRICES)
        if self.random.random() < 0.3:
            # During a sale this is not the stored price, so the change is refused.
            prices["expected_price"] = item["price"]
        if self.random.random() < 0.5:
            await self._write("change_item", item=item["id"], **prices)
        else:
            await self._write("change_items", items=[{"ids": [item["id"]], **prices}])
        self.tally.reached["a sale price was written back"] += "regular_price" in item

    async def _restrict_code(self) -> None:
        code = self.random.choice([*CODES])
        terms = CODES[code] | offers.draw_selection(self.random, self.scope.items)
        if "free_shipping" in terms:
            terms["shipping_methods"] = self.random.choice(
                ([], ["parcel"], ["freight"])
            )
        await self._write("put_discount", code=code, **terms)

    async def _change_welcome_code(self) -> None:
        code = offers.WELCOME_CODE
        if self.random.random() < 0.2:
            await self._write("remove_discount", code=code)
        await self._write("put_discount", code=code, amount=70, once_per_customer=True)

    async def _raise_order_number(self) -> None:
        """Set the next order number, which the orders may have passed already."""
        self._order_number += self.random.randrange(1, 50)
        done = await self._write("set_next_order_number", number=self._order_number)
        self.tally.reached["the order number was raised"] += done.outcome == "ok"

    async def _load_tax_table(self) -> None:
        if self.random.random() < 0.1:
            await self._write("remove_tax_table")
            return
        batch, rates = self.new_key(), offers.draw_tax_table(self.random)
        is_whole = self.random.random() < 0.9
        for part in (rates[:3], rates[2:] if is_whole else rates[:3]):
            args = {"batch": batch, "rates": offers.to_staged(part)}
            await self.call(NAME, "stage_tax_rates", args)
        switched = await self._write("switch_tax_table", batch=batch, rows=len(rates))
        self.tally.require(
            "C5 a tax table with missing rows is not used",
            is_whole or switched.outcome != "ok",
            switched,
        )

    @override
    def _random_settings(self) -> dict[str, Any]:
        settings = super()._random_settings()
        for method in settings["shipping_methods"]:
            if "US" in method.get("countries", ()):
                method.update(offers.draw_regions(self.random))
            method.update(offers.draw_shipping_rules(self.random))
        return {
            **settings,
            **offers.SHOP_ADDRESS,
            "tax_rates": TAX_RATES,
            "prior_prices": self.random.random() < 0.85,
        }
