"""Two processes on one database save edits of the same version at once."""

from cartnet.base.errors import ApiError
from tests.postgres.two_processes import concurrently
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)


class OutdatedEditTests(DatabaseTestCase):
    async def test_only_one_edit_is_saved(self):
        self.addCleanup(until, is_reactor_idle)
        one, other = [Process(self.engine, self.folder, []) for _ in range(2)]
        for process in (one, other):
            self.addCleanup(process.groups.stop)
            await process.open()
        await one.ask("create_account", None, username="ada", password="correct horse")
        sale = {"sale": "May", "starts_at": 4_000_000_000}
        rights = [["orders"], ["settings"], ["catalogue"]]

        for kind, plural, args, field, values in (
            ("staff", "staff", {"user": "ada"}, "rights", rights),
            ("sale", "sales", sale, "percent", ["1", "2", "3"]),
            ("discount", "discounts", {"code": "MAY"}, "amount", [1, 2, 3]),
        ):
            first, *edits = [args | {field: value} for value in values]
            await one.staff(f"put_{kind}", **first)
            [listed] = (await one.staff(f"list_{plural}"))[plural]

            outcomes = await concurrently(
                save(process, kind, edit | {"expected_version": listed["version"]})
                for process, edit in zip((one, other), edits, strict=True)
            )

            self.assertEqual(sorted(outcomes), ["conflict", "saved"])


async def save(process, kind, args):
    try:
        await process.staff(f"put_{kind}", **args)
    except ApiError as error:
        return error.code
    return "saved"
