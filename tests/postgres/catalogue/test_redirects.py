"""The addresses of removed variants and former categories on PostgreSQL."""

from functools import partial

from cartnet.base import versions
from cartnet.shop.catalogue import rules, view
from cartnet.shop.catalogue.commands import PutItem, RemoveItem, RenameCategory
from cartnet.shop.redirects.former_categories import read_history
from cartnet.shop.redirects.lookup import find_target
from cartnet.shop.redirects.results import CategoryHistory, RedirectTarget
from cartnet.shop.redirects.targets import find_dead_ends
from tests.postgres.shop import record_round_trips
from tests.postgres.two_processes import TwoProcessTestCase
from tests.shop.redirects.handles import put


class RedirectTests(TwoProcessTestCase):
    async def prepare(self) -> None:
        await self.open()
        await self.inventory.read(view.revision)  # This caches the group's row.
        await self.inventory.require_version(versions.V15)
        for size in "sm":
            fields = {"group": "Hat", "handle": f"hat-{size}", "category": "Men"}
            await self.inventory.propose(
                PutItem(None, None, size, "Hat", 5, 1, **fields)
            )

    async def test_removed_variant(self) -> None:
        await self.prepare()
        await self.inventory.propose(RemoveItem(None, None, "s"))

        for address in ("/items/s", "/products/hat-s"):
            found = await self.inventory.read(partial(find_target, address=address))
            self.assertEqual(found, RedirectTarget(item="m", choose=True))
        lookup = partial(rules.some_items, ids=("m", "s", "x"), hidden=True)
        self.assertEqual((await self.inventory.read(lookup)).removed, ("s",))

    async def test_category_history(self) -> None:
        await self.prepare()
        await self.inventory.propose(RenameCategory(None, None, "Men", "Gents"))
        sources = "/categories/Pots", "/categories/x?page=2", "/categories-2", "/cups"
        await self.inventory.propose(put(dict.fromkeys(sources, "/")))

        history = await self.inventory.read(read_history)

        self.assertEqual(history, CategoryHistory({"Men": "Gents"}, ("Pots",)))

    async def test_targets_are_checked_together(self) -> None:
        await self.prepare()
        await self.inventory.propose(put({"/items/moved": "/"}))
        unknown = tuple(f"/items/x{n}" for n in range(50))
        targets = ("/items/s", "/items/moved", *unknown)

        with record_round_trips() as batches:
            found = await self.inventory.read(partial(find_dead_ends, targets=targets))

        self.assertEqual(found, unknown)
        self.assertLess(len(batches), 20)
