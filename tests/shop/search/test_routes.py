"""Search and listing through a balancer, on a simulated clock."""

from base64 import urlsafe_b64encode
from typing import Any

import msgspec
import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.shop.search import group_details, handlers, indexer, sqlite_index
from tests.shop.market import Market
from tests.shop.search.memory_disk import INDEX_PATH, MemoryFile


class SearchTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.market = Market()
        self.addCleanup(self.market.stop)
        self.operator = self.market.operator

    def put(self, item: str, name: str, **fields: Any) -> None:
        fields = {"price": 1, "stock": 1, **fields}
        self.market.ask("put_item", self.operator, item=item, name=name, **fields)

    def ids(self, session: str | None = None, **args: Any) -> list[str]:
        page = self.market.ask("find_items", session, **args)
        return [item["id"] for item in page["items"]]

    def code(self, call: str, session: str | None = None, **args: Any) -> str:
        error = self.assertRaises(ApiError, self.market.ask, call, session, **args)
        return str(error.code)

    def record_statements(self) -> list[str]:
        statements: list[str] = []
        connection = self.market.disk.files[INDEX_PATH].connection
        connection.set_trace_callback(statements.append)
        return statements

    def test_a_saved_item_is_found_at_once(self) -> None:
        self.put("c", "Café", description="From the Hauptstraße")
        started_at = self.market.clock.seconds()
        self.assertEqual(self.ids(text="STRASSE cafe"), ["c"])
        self.assertEqual(self.market.clock.seconds(), started_at)

    def test_relevance(self) -> None:
        self.put("1", "Apron", description="For the garden")
        self.put("2", "Winter garden")
        self.put("garden", "Zinc bucket")
        self.assertEqual(self.ids(text="garden"), ["garden", "2", "1"])

    def test_hidden_items_need_the_right(self) -> None:
        self.put("h", "Secret", hidden=True, category="Soon")
        customer = self.market.log_in("s1", "ann")
        self.assertEqual(self.ids(text="secret"), [])
        self.assertEqual(self.ids(self.operator, text="secret", all=True), ["h"])
        for call in ("find_items", "list_categories"):
            self.assertEqual(self.code(call, all=True), "unauthenticated")
            self.assertEqual(self.code(call, customer, all=True), "forbidden")
        self.assertEqual(self.code("find_items", hidden=True), "bad_request")

    def test_an_index_that_lags_shows_no_hidden_item_or_old_price(self) -> None:
        self.assertEqual(self.ids(), ["A", "B", "C"])
        self.patch(indexer.Indexer, "_start_step", lambda _: None)
        self.patch(indexer.Indexer, "_schedule", lambda _: None)
        self.market.ask("change_item", self.operator, item="A", hidden=True)
        self.market.ask("change_item", self.operator, item="B", price=7)
        self.market.ask("remove_item", self.operator, item="C")
        page = self.market.ask("find_items")
        self.assertEqual([(i["id"], i["price"]) for i in page["items"]], [("B", 7)])

    def test_an_index_that_lags_lists_no_hidden_id(self) -> None:
        for n in range(4):
            self.put(f"v{n}", "Shirt", group="Shirt")
        self.assertEqual(self.ids(text="shirt"), ["v0"])
        self.patch(indexer.Indexer, "_start_step", lambda _: None)
        self.patch(indexer.Indexer, "_schedule", lambda _: None)
        self.market.ask("change_item", self.operator, item="v1", hidden=True)
        self.market.ask("remove_item", self.operator, item="v2")
        (shirt,) = self.market.ask("find_items", text="shirt")["items"]
        self.assertEqual(shirt["variant_ids"], ["v0", "v3"])
        listed = self.market.ask("list_item_ids", part=0)["ids"]
        self.assertEqual(sorted(listed), ["A", "B", "C", "v0", "v3"])

    def test_variants_keep_their_positions(self) -> None:
        for option, position in ("Beans", 0), ("Coarse", 10), ("Fine", 9):
            self.put(option, option, group="Coffee", variant_position=position)
        self.assertEqual(self.ids(group="Coffee"), ["Fine", "Coarse", "Beans"])

    def test_staff_learn_whether_a_group_is_complete(self) -> None:
        def revision() -> int:
            page = self.market.ask("find_items", self.operator, all=True, group="Shirt")
            return int(page["revision"])

        before = revision()
        self.put("v1", "Shirt", group="Shirt")
        self.assertGreater(revision(), before)
        self.assertNotIn("revision", self.market.ask("find_items", group="Shirt"))
        self.patch(indexer.Indexer, "_start_step", lambda _: None)
        self.patch(indexer.Indexer, "_schedule", lambda _: None)
        self.put("v2", "Shirt", group="Shirt")
        self.assertEqual(revision(), 0)

    @pytest.mark.standard
    def test_a_search_that_takes_too_much_work_is_refused_once(self) -> None:
        for n in range(200):
            self.put(f"i{n}", "Shirt", description="cotton tonic")
        self.market.run(3)
        self.patch(sqlite_index, "SEARCH_INSTRUCTIONS_MAX", 1_500)
        statements = self.record_statements()
        self.assertEqual(self.code("find_items", text="cottonic"), "too_large")
        # One replica tries both rankings, and no other replica is asked.
        self.assertEqual(sum("instr(" in each for each in statements), 2)
        self.assertEqual(self.ids(text="i199"), ["i199"])
        for n in range(20):  # Updates have no such limit.
            self.put(f"i{n}", "Vest")
        self.market.run(3)
        self.assertEqual(self.ids(text="i19 vest"), ["i19"])

    def test_forgiving_uses_the_shops_language(self) -> None:
        self.put("k", "Blühender Kaktus")
        self.assertEqual(self.ids(text="die Kakteen", forgiving=True), [])
        self.market.change_settings(language="de-CH")
        self.assertEqual(self.ids(text="die Kakteen"), [])
        page = self.market.ask("find_items", text="die Kakteen", forgiving=True)
        self.assertEqual((page["searched_for"], page["total"]), ("Kaktus", 1))

    def test_forgiving_reveals_no_hidden_word(self) -> None:
        self.put("h", "Prototype", hidden=True)
        self.put("v0", "Shirt", group="Shirt", option="Plain")
        self.put("v1", "Shirt", group="Shirt", option="Secret")
        self.assertEqual(self.ids(text="secrte", forgiving=True), ["v0"])
        self.patch(indexer.Indexer, "_start_step", lambda _: None)
        self.patch(indexer.Indexer, "_schedule", lambda _: None)
        self.market.ask("change_item", self.operator, item="v1", hidden=True)
        for text in ("prototyep", "secrte"):
            page = self.market.ask("find_items", text=text, forgiving=True)
            self.assertEqual(page, {"items": [], "next": None, "total": 0})

    def test_forgiving_finds_nothing_at_the_limit_on_work(self) -> None:
        for n in range(20):
            self.put(f"i{n}", "Shirt", description="cotton tonic")
        self.assertEqual(len(self.ids(text="cottno", forgiving=True)), 20)
        self.patch(sqlite_index, "SEARCH_INSTRUCTIONS_MAX", 2_000)
        self.assertEqual(self.ids(text="cottno", forgiving=True), [])
        self.patch(sqlite_index, "SEARCH_INSTRUCTIONS_MAX", 200)
        code = self.code("find_items", text="cottonic", forgiving=True)
        self.assertEqual(code, "too_large")

    def test_a_long_pass_delays_only_staff(self) -> None:
        self.patch(indexer, "INDEX_CHANGES_MAX", 2)
        self.assertEqual(self.ids(), ["A", "B", "C"])
        self.patch(indexer, "INDEX_PAGE_ITEMS_MAX", 1)
        for item in "DEF":  # More changes than the limit start a pass.
            self.put(item, "New")
        self.assertEqual(self.ids(text="new"), [])
        self.put("G", "Saved")
        self.assertEqual(self.ids(text="saved"), [])
        self.assertEqual(self.ids(self.operator, text="saved", all=True), ["G"])
        self.market.run(1)
        self.assertEqual(self.ids(text="new"), ["D", "E", "F"])

    def test_forged_cursors(self) -> None:
        by_price = self.market.ask("find_items", sort="price", limit=1)["next"]
        self.assertEqual(self.ids(sort="price", after=by_price), ["B", "C"])
        forged = [
            b'["name",0,1,"iA"]',
            b'["name",3,"a","iA"]',
            b'["name",0,"\\u0000","iA"]',
            b'["name",0,"\\ud800","iA"]',
            b'["name",0,"a","iA",[1,2]]',
            b'["name",0,"\xff","iA"]',
            b"[" * 2_000,
        ]
        cursors = [urlsafe_b64encode(each).decode().rstrip("=") for each in forged]
        for after in (by_price, "A", "!", "", *cursors):
            self.assertEqual(self.code("find_items", after=after), "bad_request", after)

    def test_the_longest_texts_still_page(self) -> None:
        for n in range(3):
            wide = f"{'🙂' * 63}{n}"
            self.put(wide, "ﷺ" * 255, group="🙂" * 100, option="🙂" * 100)
        args = {"text": "🙂" * 100 + " ﷺ" * 50, "ungrouped": True, "limit": 2}
        after = self.market.ask("find_items", **args)["next"]
        self.assertEqual(self.ids(after=after, **args), [wide])

    def test_a_page_is_cut_to_fit_in_a_line(self) -> None:
        self.assertLess(handlers._PAGE_BYTES_MAX, LINE_BYTES_MAX)
        first = self.market.ask("find_items", limit=1)["items"][0]
        self.patch(handlers, "_PAGE_BYTES_MAX", len(msgspec.json.encode(first)))
        page = self.market.ask("find_items")
        self.assertEqual([item["id"] for item in page["items"]], ["A", "B"])
        self.assertEqual(self.ids(after=page["next"]), ["C"])

    def test_a_large_group_lists_no_ids(self) -> None:
        self.patch(group_details, "VARIANT_IDS_MAX", 2)
        for n in range(3):
            self.put(f"v{n}", "Shirt", group="Shirt")
        (shirt,) = self.market.ask("find_items", text="shirt")["items"]
        self.assertEqual((shirt["variants"], "variant_ids" in shirt), (3, False))

    def test_the_children_of_a_category(self) -> None:
        for n, category in enumerate(["B > Y > Z", "B  >  X", "A", "B > X"]):
            self.put(f"i{n}", "Item", category=category)

        def listed(**args: Any) -> list[tuple[Any, ...]]:
            page = self.market.ask("list_categories", **args)
            return [tuple(each.values()) for each in page["categories"]]

        self.assertEqual(listed(parent=""), [("A", "A", 1, 0), ("B", "B", 3, 2)])
        self.assertEqual(
            listed(parent="B"), [("B > X", "X", 2, 0), ("B > Y", "Y", 1, 1)]
        )
        self.assertEqual(
            [each[0] for each in listed()], ["A", "B", "B > X", "B > Y", "B > Y > Z"]
        )

    def test_the_threshold_defaults_to_the_setting(self) -> None:
        self.market.change_settings(low_stock=100)
        self.assertEqual(self.market.ask("get_stock_summary", self.operator)["low"], 3)
        summary = self.market.ask("get_stock_summary", self.operator, threshold=0)
        self.assertEqual(summary["low"], 0)

    def test_orders_are_batched_and_rewrite_only_the_stock(self) -> None:
        self.market.run(3)
        customer = self.market.log_in("s1", "ann")
        statements = self.record_statements()
        for _ in range(10):
            self.market.order(customer)
        self.market.run(indexer.INDEX_STOCK_DELAY_SECONDS + 1)
        writes = [s for s in statements if s.startswith(("INSERT", "UPDATE", "DELETE"))]
        self.assertEqual(len(writes), 3, writes)  # The item, its sums and the state.
        self.assertRegex(writes[0], "UPDATE search_items SET stock = 90 ")

    def test_a_failing_disk_stops_only_the_search(self) -> None:
        def fail(_: MemoryFile, job: object) -> None:
            raise OSError("database or disk is full")

        customer = self.market.log_in("s1", "ann")
        broken = self.patch(MemoryFile, "run", fail)
        self.assertEqual(self.market.order(customer)["total"], 100)
        self.market.run(20)
        self.assertEqual(self.code("find_items"), "unavailable")
        broken.restore()
        self.market.run(40)
        self.assertEqual(self.ids(), ["A", "B", "C"])
