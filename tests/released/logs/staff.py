"""Random changes to the catalogue, the settings, the staff and the shard map."""

import json
from typing import Any, Final

from tests.released.logs.groups import CODES, ITEMS, Action, Groups

_ITEM_DETAILS: Final[dict[str, tuple[Any, ...]]] = {
    "description": ("Grün.\n\n緑茶", ""),
    "category": ("Thé", "Thé/Vert", ""),
    "picture": ("https://shop.example/a.jpg", ""),
    "hidden": (False, False, False, True),
    "tax": ("19", "7", "2.6", "0", ""),
    "group": ("Shirt", ""),
    "option": ("S", ""),
    "tax_class": ("reduced", "standard", ""),
    "weight_grams": (0, 250, 3000),
    "requires_shipping": (True, True, False),
    "compare_at_price": (0, 99_900),
    "track_stock": (True, True, False),
    "options": ({"Size": "M", "Colour": "Red"}, {}),
    "pictures": (("a.webp", "b.webp"), ()),
}
_RATES: Final = (
    {"country": "DE", "class": "standard", "rate": "19"},
    {"country": "DE", "class": "reduced", "rate": "7"},
    {"country": "US", "region": "NY", "class": "standard", "rate": "8.875"},
    {"country": "LU", "class": "standard", "rate": "17"},
)
_POST: Final = {"id": "post", "name": "Post", "price": 1190, "countries": ["DE", "LU"]}
_WORLD: Final = {"id": "world", "name": "World", "price": 2500, "countries": ["*"]}
_PICKUP: Final = {"id": "pickup", "name": "Pickup", "price": 0, "pickup": True}
_CARD: Final = {"id": "stripe"}
_ON_DELIVERY: Final = {"id": "on_delivery"}
_TRANSFER: Final = {"id": "bank_transfer", "days": 1, "instructions": "IBAN DE02"}
_SETTINGS: Final[dict[str, tuple[Any, ...]]] = {
    "address": ("Gasse 1\n10115 Berlin",),
    "country": ("DE", "LU"),
    "timezone": ("Europe/Berlin", "localtime"),
    "currency": ("EUR",),
    "language": ("de",),
    "unpaid_pieces": (1, 3),
    "prices_include_tax": (True, False),
    "tax": ("19", None),
    "tax_rates": (_RATES, _RATES[:2], ()),
    "shipping_tax": ("goods", "none", "reduced"),
    "shipping": (1190, 0),
    "shipping_free_from": (5000,),
    "shipping_methods": (
        [_POST, _WORLD, _PICKUP],
        [{**_POST, "free_from": 5000, "max_weight_grams": 2000}],
        [{**_PICKUP, "price": 300}],
        [_PICKUP],
    ),
    "payment": ("outside",),
    "payment_methods": (
        [_CARD],
        [_ON_DELIVERY],
        [_CARD, _ON_DELIVERY, _TRANSFER, {"id": "outside"}],
        [{**_CARD, "minimum": 2000}, _TRANSFER],
        [{**_CARD, "minimum": 20_000}],
    ),
}


class Staff:
    """Applies the commands of staff, and of the leaders' background jobs."""

    def __init__(self, groups: Groups) -> None:
        self._groups = groups
        self._commands = groups.commands
        self._settings_version = 0

    def actions(self, *, new_features: bool) -> dict[Action, float]:
        """Return each action with its weight.

        :param new_features: whether earlier releases have been shut out.
        """
        actions: dict[Action, float] = {
            self.change_items: 12,
            self.import_at_once: 1,
            self.import_by_job: 1.5,
            self.manage_access: 1.5,
            self.notify: 2,
            self.change_shard_map: 4,
            self.keep_house: 0.5,
        }
        if new_features:
            actions |= {self.save_settings: 4, self.change_discounts: 5}
            actions |= {self.change_pages: 1.5}
        return actions

    def _keyed(self, command: Any, *args: Any, **more: Any) -> Any:
        groups = self._groups
        return groups.inventory(command(None, groups.key(), *args, by="boss", **more))

    def _item(self, names: tuple[str, ...] = ITEMS) -> dict[str, Any]:
        pick = self._groups.pick
        return {
            "item": pick(*names),
            "name": pick("Tea", "Théière", "x" * 120),
            "price": pick(0, 333, 333, 1000, 1000, 1000, 4990, 4990, 10**15),
            "stock": pick(2, 50, 500, 500),
            **self._groups.some(0.25, **_ITEM_DETAILS),
        }

    def change_items(self) -> None:
        groups, commands = self._groups, self._commands
        item = groups.pick(*ITEMS, "unknown")
        match groups.random.randrange(20):
            case 0:
                self._keyed(commands.RemoveItem, item)
            case 1 | 2 | 3:
                self._keyed(commands.ChangeStock, item, groups.pick(5, -1, -999, 10**9))
            case 4:
                groups.inventory(commands.SetStock(item, 40))
            case 5 | 6:
                self._keyed(commands.ChangeItem, **{**self._item(), "price": None})
            case 7 | 8:
                self._keyed(commands.PutItem, **self._item((groups.unique("new"),)))
            case _:
                self._keyed(commands.PutItem, **self._item())

    def _staged(self) -> tuple[Any, ...]:
        groups = self._groups
        names = groups.random.sample([*ITEMS, groups.unique("new")], groups.pick(2, 7))
        return tuple(self._commands.StagedItem(**self._item((n,))) for n in names)

    def import_at_once(self) -> None:
        groups, commands = self._groups, self._commands
        batch = groups.unique("batch")
        self._keyed(commands.StageItems, batch, 0, self._staged())
        options = groups.some(0.3, replace=(True,), check=(True,))
        self._keyed(commands.ImportItems, batch, groups.pick(1, 1, 1, 2), **options)

    def import_by_job(self) -> None:
        """Run an import job. It may be abandoned, or left before it is merged."""
        groups, commands = self._groups, self._commands
        batch, items = groups.unique("job"), self._staged()
        self._keyed(commands.BeginImport, batch, replace=groups.chance(0.3))
        self._keyed(commands.AddImportItems, batch, 0, items)
        self.change_items()
        if groups.chance(0.75):
            self._keyed(commands.CommitImport, batch, len(items))
            if groups.chance(0.5):
                self._keyed(commands.ResetInventory)
        elif groups.chance(0.7):
            self._keyed(commands.CancelImport, batch)
        for _ in range(groups.pick(0, 3, 6)):
            groups.inventory(commands.ContinueImport())

    def save_settings(self) -> None:
        self._save(self._groups.some(0.5, **_SETTINGS))

    def _save(self, settings: dict[str, Any], **more: Any) -> None:
        expected = self._settings_version - self._groups.chance(0.1)
        arguments = expected, json.dumps(settings), "hash"
        saved = self._keyed(self._commands.SaveSettings, *arguments, **more)
        self._settings_version = getattr(saved, "version", self._settings_version)

    def change_discounts(self) -> None:
        groups, commands = self._groups, self._commands
        code = groups.pick(*CODES)
        if groups.chance(0.3):
            self._keyed(commands.RemoveDiscount, code)
            return
        reduction = groups.pick(
            {"percent": "12.5"}, {"amount": 500}, {"percent": "100"}
        )
        terms = groups.some(
            0.2,
            free_shipping=(True,),
            minimum=(3000,),
            starts_at=(groups.time + 3600,),
            ends_at=(groups.time + 5,),
            uses=(1,),
        )
        self._keyed(commands.PutDiscount, code, **reduction, **terms)

    def change_pages(self) -> None:
        groups, commands = self._groups, self._commands
        slug = groups.pick("terms", "imprint", "about", "faq")
        if groups.chance(0.3):
            self._keyed(commands.RemovePage, slug)
        else:
            self._keyed(commands.PutPage, slug, "Über uns", groups.unique("# Text "))

    def manage_access(self) -> None:
        """Log the operator in, and change the tokens and the staff."""
        groups, commands = self._groups, self._commands
        apply, session = groups.inventory, groups.unique("session")
        apply(commands.SetOperatorPassword("hash", replace=groups.chance(0.2)))
        apply(commands.OpenSession("operator", "hash", session, seconds=600))
        rights = groups.pick(("payments",), ("orders", "catalogue"), ())
        name, token = groups.pick("till", "office"), groups.unique("token")
        apply(commands.CreateToken(session, None, name, rights, 1, token))
        apply(commands.PutItem(token, groups.key(), **self._item()))
        apply(commands.PutStaff(session, None, groups.pick("ann", "bob"), rights, 5))
        apply(
            groups.pick(
                commands.RemoveToken(session, None, name),
                commands.ExtendSession(session, 900),
                commands.CloseSession(session),
                commands.EndSessions("operator"),
                commands.SetPassword("operator", "hash", was="hash"),
            )
        )

    def notify(self) -> None:
        """Extend the order feed, and record what became of its webhooks and mails."""
        groups, commands = self._groups, self._commands
        events, place = groups.all["shard"].index // 4, groups.pick(1, 2, 3)
        name = groups.pick("mail to customers", "webhook:books")
        why = groups.pick("554 Email address is not verified", "timeout")
        mail = name, place, "order", 1, "placed", groups.time, why, groups.time + 60
        groups.inventory(
            commands.AssignOffsets("shard", events, groups.pick("s1", None))
        )
        groups.inventory(commands.UpdateSubscriber(name, place, groups.time, why))
        groups.inventory(commands.RecordMailFailure(*mail, groups.pick(0, 1)))
        groups.inventory(
            groups.pick(
                commands.RemoveMailFailure(name, place),
                commands.RetryMail(groups.pick("order", None)),
                commands.PruneSubscribers((name,)),
            )
        )

    def change_shard_map(self) -> None:
        """Change a shard's state, then assign a new username and a known one."""
        groups, commands = self._groups, self._commands
        pick, shards = groups.pick, ("s1", "s2", "s3")
        name, addresses = pick(*shards), pick("10.0.0.1:5005", "10.0.0.2:5005")
        groups.directory(
            pick(
                commands.AdoptShards({"s1": addresses, "s2": addresses}),
                commands.AddShard(name, addresses),
                commands.SetShardState(name, pick("open", "closed")),
                commands.SetShardState(name, pick("open", "lost")),
                commands.UpdateShard(name, "joining", addresses, pick("id", None)),
            )
        )
        for user in (groups.unique("user"), f"regular{groups.random.randrange(8)}"):
            groups.directory(
                commands.AssignShard(user, pick(*shards), pick(True, False))
            )

    def keep_house(self) -> None:
        groups, commands = self._groups, self._commands
        for apply in (groups.directory, groups.shard, groups.inventory):
            apply(commands.RecordClockSkew(1))
        currency = commands.RecordCurrency(*groups.pick(("EUR", 2), ("JPY", 0)))
        groups.shard(currency)
        groups.inventory(currency)
