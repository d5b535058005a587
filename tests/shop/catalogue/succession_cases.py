"""Tests of what a product keeps, written once for both engines.

A subclass supplies ``do``, ``read`` and ``wait``.
"""

from functools import partial
from itertools import count, product

import msgspec

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue import commands, import_jobs, rules, succession, view
from cartnet.shop.catalogue.commands import SharedChange, StagedItem
from cartnet.shop.catalogue.split_ids import id_stem
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.sales import rules as sales
from cartnet.shop.sales.commands import PutSale, RemoveSale
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.model import Settings

DAY = 86_400
WAYS = ("edit", "import", "job")
DETAILS = {
    "handle": "coat",
    "title": "Coat",
    "brand": "Acme",
    "category": "Coats",
    "extra_categories": ("New",),
    "pictures": ("https://example.com/1.jpg", "https://example.com/2.jpg"),
    "description": "Warm",
    "description_markdown": "**Warm**",
    "seo_title": "Buy a coat",
    "seo_description": "It is warm.",
}

_batches = map("batch{}".format, count())


def new(**fields):
    return {"name": "New", "price": 1000, **fields}


def moving(ids, group):
    return {item: {"group": group} for item in ids}


class SuccessionCases:
    async def apply(self, way, changes, remove=()):
        """Change items, given by id. An import that removes some replaces them all."""
        present = {row.item for row in await self.read(lambda t: view.page(t, "", 999))}
        batch = next(_batches)
        if way == "edit":
            items = tuple(SharedChange(ids=(i,), **f) for i, f in changes.items())
            add = tuple(changes.keys() - present)
            return await self.do(commands.ChangeItems(None, None, items, add, remove))
        if remove:
            changes = {item: {} for item in present - {*remove}} | changes
        items = tuple(StagedItem(item, **fields) for item, fields in changes.items())
        if way == "import":
            await self.do(commands.StageItems(None, None, batch, 0, items))
            return await self.do(
                commands.ImportItems(None, None, batch, 1, bool(remove))
            )
        await self.merge()
        await self.do(commands.BeginImport(None, None, batch, bool(remove)))
        await self.do(commands.AddImportItems(None, None, batch, 0, items))
        return await self.do(commands.CommitImport(None, None, batch, len(items)))

    async def merge(self):
        while await self.read(import_jobs.merge_position) is not None:
            await self.do(commands.ContinueImport())

    async def add(self, *ids, **fields):
        await self.apply("edit", dict.fromkeys(ids, new(**fields)))

    async def values(self, item, *names):
        found = await self.read(
            lambda t: rules.with_description(t, rules.find(t, item))
        )
        return tuple(getattr(found, name) for name in names)

    async def prices(self, *ids):
        return [(await self.values(item, "price"))[0] for item in ids]

    async def sale(self, name, **selection):
        done = await self.do(PutSale(None, None, name, "40", **selection))
        assert not isinstance(done, CommandRejected)

    async def code(self, name, **selection):
        await self.do(PutDiscount(None, None, name, "10", **selection))

    async def named(self, code):
        found = await self.read(partial(discounts.find, code=code))
        return found.groups or (), found.items or ()

    async def show_prior_prices(self):
        saved = Settings(name="Shop", currency="EUR", prior_prices=True)
        text = msgspec.json.encode(saved).decode()
        await self.do(SaveSettings(None, None, 0, text, "", "x"))

    async def add_coat(self, coat):
        """Add three sizes, of which only the first has details and a position."""
        await self.add(f"{coat}-1", group=coat, position=3, **DETAILS)
        await self.add(f"{coat}-2", f"{coat}-3", group=coat)

    async def test_the_details_and_the_position_pass_to_a_visible_variant(self):
        for coat in ("removed", "edited", "moved", "hidden", "renamed"):
            first, second, third = (f"{coat}-{number}" for number in "123")
            await self.add_coat(coat)
            await self.apply("edit", {second: {"hidden": True}})

            if coat == "removed":
                await self.do(commands.RemoveItem(None, None, first))
            elif coat == "edited":
                await self.apply("edit", {}, (first,))
            elif coat == "renamed":
                renamed = moving((second, third), "Parka")
                await self.apply("edit", renamed, (first,))
            else:
                change = {"group": ""} if coat == "moved" else {"hidden": True}
                await self.apply("edit", {first: change})

            assert await self.values(third, *DETAILS) == tuple(DETAILS.values()), coat
            assert await self.values(second, "brand", "position") == (None, None)
            holder = first if coat == "hidden" else third
            assert await self.values(holder, "position") == (3,), coat
        assert await self.values("moved-1", "handle", "position") == (None, None)
        assert await self.values("hidden-3", "position") == (None,)

    async def test_a_hidden_product_keeps_its_values(self):
        await self.add_coat("coat")
        hidden = {f"coat-{number}": {"hidden": True} for number in "123"}
        await self.apply("edit", hidden)
        assert await self.values("coat-2", "brand") == (None,)

        await self.apply("edit", {}, ("coat-1",))

        assert await self.values("coat-2", "brand", "position") == ("Acme", 3)

    async def test_values_that_a_variant_has_or_clears_do_not_pass_on(self):
        """The third size has its own values or clears them. Only the title passes."""
        await self.add_coat("coat")
        await self.sale("new", categories=("New",))
        own = {"category": "Coats", "description": "Long", "position": 2}
        await self.apply("edit", {"coat-3": own})

        await self.apply("edit", {"coat-3": {"brand": ""}}, ("coat-1",))

        names = "brand", "description", "position", "extra_categories", "title"
        assert await self.values("coat-2", *names) == (None, None, None, None, "Coat")
        assert await self.prices("coat-2", "coat-3") == [1000, 1000]

    async def test_imports_pass_on_only_the_position(self):
        for way in WAYS[1:]:
            for name in ("removed", "moved", "replaced"):
                coat = f"{way}-{name}"
                first, heir = f"{coat}-1", f"{coat}-2"
                await self.add_coat(coat)

                if name == "removed":
                    await self.apply(way, {}, (first,))
                elif name == "moved":
                    await self.apply(way, {first: {"group": ""}})
                    assert await self.values(first, "position") == (None,)
                else:
                    old, heir = (first, heir, f"{coat}-3"), f"{coat}-4"
                    await self.apply(way, {heir: new(group=coat)}, old)

                for _ in ("committed", "merged"):
                    assert await self.values(heir, "position", "brand") == (3, None)
                    await self.merge()

    async def test_new_variants_share_the_sales_codes_and_exclusions(self):
        await self.show_prior_prices()
        for way in WAYS:
            hat, scarf = f"{way}-hat", f"{way}-scarf"
            await self.add(hat)
            await self.add(scarf, category=way)
            await self.wait(40 * DAY)
            await self.sale(hat, items=(hat,))
            await self.sale(scarf, categories=(way,), excluded_items=(scarf,))
            await self.code(way.upper(), items=(hat,))
            await self.wait(DAY)

            changes = {hat: {"group": hat}, f"{hat}-M": new(group=hat)}
            blue = new(group=scarf, category=way)
            await self.apply(
                way, changes | {scarf: {"group": scarf}, f"{way}-blue": blue}
            )

            assert await self.prices(f"{hat}-M", scarf, f"{way}-blue") == [
                600,
                1000,
                1000,
            ]
            assert await self.values(hat, "price", "prior_price") == (600, 1000)
            assert await self.values(f"{hat}-M", "prior_price") == (600,)
            assert await self.named(way.upper()) == ((hat,), (hat,))

    async def test_a_renamed_group_keeps_its_prices_and_frees_its_name(self):
        await self.show_prior_prices()
        for way in WAYS:
            ids, old, renamed = (f"{way}-S", f"{way}-M"), f"{way} hat", f"{way} cap"
            await self.add(*ids, group=old)
            await self.wait(40 * DAY)
            await self.sale(way, groups=(old,))
            await self.code(way.upper(), groups=(old,))
            await self.wait(35 * DAY)

            await self.apply(way, moving(ids, renamed))
            await self.add(f"{way}-other", group=old)

            for _ in ("committed", "merged"):
                await self.wait(DAY)
                assert await self.values(ids[1], "price", "prior_price") == (600, 1000)
                await self.merge()
            assert await self.prices(f"{way}-other") == [1000]
            assert await self.named(way.upper()) == ((renamed,), ())

    async def test_a_prior_price_remembers_a_sale_under_the_old_name(self):
        await self.show_prior_prices()
        for way in WAYS:
            await self.add(way, group=f"old {way}")
            await self.wait(40 * DAY)
            await self.sale(f"first {way}", groups=(f"old {way}",))
            await self.wait(DAY)
            await self.apply(way, {way: {"group": f"new {way}"}})
            await self.do(RemoveSale(None, None, f"first {way}"))

            await self.wait(DAY)
            await self.do(PutSale(None, None, f"second {way}", "10", items=(way,)))

            assert await self.values(way, "price", "prior_price") == (900, 600)

    async def test_the_last_variant_keeps_the_sale_without_a_group(self):
        for way in WAYS:
            await self.add(f"{way}-S", f"{way}-M", group=way)
            await self.sale(way, groups=(way,))

            await self.apply(way, {f"{way}-S": {"group": ""}}, (f"{way}-M",))

            assert await self.prices(f"{way}-S") == [600]

    async def test_a_split_item_passes_on_its_sale_and_its_position(self):
        for way in WAYS[1:]:
            for fate in ("hidden", "removed"):
                cap = f"{way}-{fate}"
                await self.add(cap, position=2)
                await self.sale(cap, items=(cap,))
                sizes = dict.fromkeys((f"{cap}~~l", f"{cap}~~s"), new(group=cap))

                if fate == "hidden":
                    await self.apply(way, {cap: {"hidden": True}, **sizes})
                else:
                    await self.apply(way, sizes, (cap,))

                assert await self.prices(*sizes) == [600, 600]
                assert await self.values(f"{cap}~~l", "position") == (2,)

    async def split(self, way, fate, item, group):
        """Split an item into two sizes as the importer does, and return their ids."""
        ids = [f"{id_stem(item)}~~{size}" for size in "ls"]
        sizes = dict.fromkeys(ids, new(group=group))
        if fate == "hidden":
            await self.apply(way, {item: {"hidden": True}, **sizes})
        else:
            await self.apply(way, sizes, (item,))
        return ids

    async def test_a_split_item_may_have_a_long_id(self):
        for way, fate in product(WAYS[1:], ("hidden", "removed")):
            cap = f"{'long' * 12}-{way}-{fate}"
            await self.add(cap, position=2)
            await self.sale(way + fate, items=(cap,))

            sizes = await self.split(way, fate, cap, cap)

            assert await self.prices(*sizes) == [600, 600]
            assert await self.values(sizes[0], "position") == (2,)
            found = await self.read(
                lambda t, cap=cap: succession.find_visible_variant(t, view.get(t, cap))
            )
            assert found.item == sizes[0]

    async def test_two_split_items_with_long_ids_never_share_a_sale(self):
        for way in WAYS[1:]:
            hat, cap = (f"{'long' * 12}-{way}-{name}" for name in ("hat", "cap"))
            await self.add(hat, cap)
            await self.sale(way, items=(hat,))
            sizes = {f"{id_stem(item)}~~s": new(group=way) for item in (hat, cap)}

            await self.apply(way, sizes, (hat, cap))

            assert await self.prices(*sizes) == [600, 1000]

    async def test_a_split_variant_passes_on_what_names_its_id(self):
        for way, fate in product(WAYS[1:], ("hidden", "removed")):
            cap = way + fate
            red, blue, green = (f"{cap}-{each}" for each in ("red", "blue", "green"))
            await self.add(red, blue, green, group=cap)
            await self.sale(red, items=(red, blue), excluded_items=(blue,))
            await self.code(cap.upper(), items=(red,))

            reds = await self.split(way, fate, red, cap)
            assert await self.prices(*reds, green) == [600, 600, 1000]
            assert await self.named(cap.upper()) == ((), (red, *reds))

            blues = await self.split(way, fate, blue, cap)
            assert await self.prices(*blues) == [1000, 1000]

    async def test_a_hidden_variant_that_is_split_stays_excluded(self):
        for way, stem in product(WAYS[1:], ("", "long" * 12)):
            cap = way + stem[:4]
            red, blue = f"{stem}{way}-red", f"{cap}-blue"
            await self.add(red, blue, group=cap)
            await self.sale(cap, groups=(cap,), excluded_items=(red,))
            await self.apply("edit", {red: {"hidden": True}})
            reds = dict.fromkeys((f"{id_stem(red)}~~{s}" for s in "ls"), new(group=cap))

            await self.apply(way, reds)

            assert await self.prices(*reds, blue) == [1000, 1000, 600]

    async def test_a_hidden_item_with_a_long_id_passes_on_its_position(self):
        for way in WAYS[1:]:
            cap = "long" * 12 + way
            await self.add(cap, position=2, hidden=True)

            await self.apply(way, {f"{id_stem(cap)}~~s": new(group=way)})

            assert await self.values(f"{id_stem(cap)}~~s", "position") == (2,)

    async def test_a_later_size_gets_what_names_the_split_variant(self):
        fates = "hidden", "removed"
        for way, fate, stem in product(WAYS[1:], fates, ("", "long" * 11)):
            cap = way + fate + stem[:4]
            red, blue = (f"{stem}{cap[:11]}-{each}" for each in ("red", "blue"))
            await self.add(red, blue, f"{cap}-green", group=cap)
            await self.sale(cap, groups=(cap,), excluded_items=(blue,))
            await self.code(cap.upper(), items=(red,))
            reds = await self.split(way, fate, red, cap)
            await self.split(way, fate, blue, cap)
            later = [f"{id_stem(each)}~~xl" for each in (red, blue)]

            await self.apply(way, dict.fromkeys(later, new(group=cap)))

            assert await self.prices(*later) == [600, 1000], cap
            assert await self.named(cap.upper()) == ((), (red, *reds, later[0]))

    async def test_a_split_product_can_be_renamed_as_it_gains_a_size(self):
        for way, stem in product(WAYS[1:], ("", "long" * 12)):
            cap = stem + way
            await self.add(cap)
            sizes = await self.split(way, "hidden", cap, cap)
            await self.sale(way + stem[:4], groups=(cap,))
            added = {f"{id_stem(cap)}~~xl": new(group=f"new {cap}")}

            await self.apply(way, moving(sizes, f"new {cap}") | added)

            assert await self.prices(*sizes, *added) == [600] * 3

    async def test_a_full_selection_refuses_the_ids_of_a_split_variant(self):
        """The variant's own id must stay, or a later size would miss the sale."""
        await self.add("red", "blue", group="Cap")
        await self.sale("caps", items=("red", *map(str, range(198))))
        sizes = dict.fromkeys(("red~~l", "red~~s"), new(group="Cap"))

        for way in WAYS[1:]:
            refused = await self.apply(way, sizes, ("red",))

            assert refused.code == "too_large"
            assert await self.prices("red") == [600]

    async def test_variants_can_replace_a_single_item(self):
        await self.add("scarf", position=4, brand="Acme")
        await self.sale("all", excluded_items=("scarf",))
        colours = dict.fromkeys(("blue", "red"), new(group="Scarf"))

        await self.apply("edit", {"scarf": {"group": "Scarf"}, **colours}, ("scarf",))

        assert await self.prices("blue", "red") == [1000, 1000]
        assert await self.values("blue", "position", "brand") == (4, "Acme")
        found = await self.read(
            lambda t: succession.find_visible_variant(t, view.get(t, "scarf"))
        )
        assert found.item == "blue"

    async def test_naming_one_variant_never_discounts_its_siblings(self):
        for way in WAYS:
            small, medium, large = (f"{way}-{size}" for size in "SML")
            await self.add(small, medium, group=way)
            await self.sale(way, items=(small,))
            moved = {"group": f"new {way}"}

            await self.apply(way, {small: moved, medium: moved, large: new(**moved)})
            assert await self.prices(small, medium, large) == [600, 1000, 1000]

            await self.apply(way, {}, (small,))
            assert await self.prices(medium, large) == [1000, 1000]

    async def test_joining_another_product_never_spreads_a_sale(self):
        for way in WAYS:
            hat, cap, vase, jug = (f"{way}-{n}" for n in ("hat", "cap", "vase", "jug"))
            await self.add(hat, vase, jug)
            await self.add(cap, group=cap)
            await self.sale(way, items=(hat, vase))
            pottery = moving((vase, jug), vase)

            await self.apply(way, {hat: {"group": cap}, **pottery})

            assert await self.prices(hat, cap, vase, jug) == [600, 1000, 600, 1000]

    async def test_a_sale_stays_with_the_variants_that_do_not_move(self):
        for way in WAYS:
            await self.add(f"{way}-S", f"{way}-M", group=way)
            await self.sale(way, groups=(way,))

            await self.apply(way, {f"{way}-S": {"group": f"new {way}"}})

            assert await self.prices(f"{way}-S", f"{way}-M") == [1000, 600]

    async def test_a_group_that_an_unmerged_import_has_filled_is_not_empty(self):
        await self.add("hat")
        await self.sale("hats", items=("hat",))
        await self.apply("job", {"cap": new(group="Cap")})

        await self.apply("edit", {"hat": {"group": "Cap"}})

        assert await self.prices("hat", "cap") == [600, 1000]

    async def test_a_full_selection_exchanges_the_id_for_the_group(self):
        await self.add("hat")
        await self.sale("hats", items=("hat", *map(str, range(199))))

        await self.apply("edit", {"hat": {"group": "Hat"}, "M": new(group="Hat")})

        sale = await self.read(partial(sales.find, name="hats"))
        assert (sale.groups, len(sale.items)) == (("Hat",), 199)
        assert await self.prices("hat", "M") == [600, 600]
