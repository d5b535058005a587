"""Random commands that change items' handles, and a check of their lookup."""

from random import Random

from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    ChangeItem,
    CommitImport,
    ContinueImport,
    StagedItem,
)
from cartnet.shop.redirects.commands import PutRedirects
from cartnet.shop.redirects.paths import digest_of


def put(targets, key=None):
    rows = tuple((digest_of(source), source, to) for source, to in targets.items())
    return PutRedirects(None, key, rows)


def handle_commands(seed):
    """Yield imports, single steps of their merges, and edits between those steps."""
    random = Random(seed)

    def fields():
        return {
            "handle": random.choice([None, "", "hat", "mug"]),
            "hidden": random.choice([None, True, False]),
        }

    for batch in "abc":
        ids = random.sample("pqrstu", 4)
        yield BeginImport(None, None, batch, random.random() < 0.5)
        items = tuple(StagedItem(item, "Cup", 5, 9, **fields()) for item in ids)
        yield AddImportItems(None, None, batch, 0, items)
        yield CommitImport(None, None, batch, len(items))
        for _ in range(5):
            yield ChangeItem(None, None, random.choice(ids), None, 1, None, **fields())
            yield ContinueImport()


def check_handles(tables):
    shown = [row for row in view.page(tables, "", 99) if not row.hidden]
    for handle in ("hat", "mug"):
        expected = next((row for row in shown if row.handle == handle), None)
        assert view.find_by_handle(tables, handle) == expected
