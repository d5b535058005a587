"""Reading a group's objects within a transaction."""

from cartnet.shop.catalogue.tables import ImportedItemRow
from tests.postgres.two_processes import TwoProcessTestCase


class LoadTests(TwoProcessTestCase):
    async def test_composite_keys_are_found_without_statistics(self) -> None:
        await self.open()
        self.connect(autocommit=True).execute(
            "INSERT INTO it.import_rows (number, item, part)"
            " SELECT 1, n, n FROM generate_series(1, 5000) AS n"
        )
        keys = [(1, str(n)) for n in range(200)]

        def load(tables):
            tables.load(ImportedItemRow, keys)
            rows = [tables.get(ImportedItemRow, key) for key in keys]
            tables.cursor.execute(
                "SELECT pg_stat_get_xact_tuples_returned("
                "'it.import_rows_pkey'::regclass)"
            )
            return [row and row.part for row in rows], tables.cursor.fetchone()[0]

        parts, scanned = await self.inventory.read(load)
        self.assertEqual(parts, [None, *range(1, 200)])
        self.assertEqual(scanned, 199)
