"""Tests for the HTML report, the history file and the statistics of a live check."""

import io
import json
from collections import Counter
from html.parser import HTMLParser
from typing import Any

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.verification.live import history_file, page, statistics
from cartnet.verification.live.evaluation import evaluate
from cartnet.verification.live.observations import InjectedFault, LeaderPeriod
from cartnet.verification.live.timeline import LIVE_BARS_MAX, SvgTimeline
from tests.verification.live.runs import SCOPE, USER, A, ScriptedRun

VOID = {"meta", "br"}


class ParsedPage(HTMLParser):
    """A parsed HTML page.

    :ivar elements: the tag and attributes of each element, in order.
    :ivar text: the page's text content.
    :ivar unclosed: the tags that were never closed.
    """

    def __init__(self, html: str) -> None:
        super().__init__()
        self.elements: list[tuple[str, dict[str, str | None]]] = []
        self.text = ""
        self.unclosed: list[str] = []
        self.feed(html)
        self.close()

    def handle_starttag(self, tag: str, attrs: list[Any]) -> None:
        self.elements.append((tag, dict(attrs)))
        if tag not in VOID:
            self.unclosed.append(tag)

    def handle_startendtag(self, tag: str, attrs: list[Any]) -> None:
        self.elements.append((tag, dict(attrs)))

    def handle_endtag(self, tag: str) -> None:
        while self.unclosed and self.unclosed.pop() != tag:
            pass

    def handle_data(self, data: str) -> None:
        self.text += data

    def of_class(self, name: str) -> list[str]:
        return [
            tag
            for tag, attributes in self.elements
            if name in (attributes.get("class") or "").split()
        ]


class ReportCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.run_ = ScriptedRun(chaos=True)
        self.observations = self.run_.observations

    def html(self) -> str:
        return page.render(self.observations, evaluate(self.observations))

    def page(self) -> ParsedPage:
        return ParsedPage(self.html())


class PageTests(ReportCase):
    def test_clean(self) -> None:
        """The page shows the verdict, the run's settings and every call."""
        self.run_.shop()
        parsed = self.page()
        for text in ("✓ clean", "check-1 at test", "10 of 10 s", "add_to_cart"):
            self.assertIn(text, parsed.text)
        self.assertEqual(parsed.unclosed, [])
        self.assertEqual(parsed.of_class("bad"), [])

    def test_page_has_no_scripts_or_external_resources(self) -> None:
        self.run_.shop()
        html = self.html()
        parsed = ParsedPage(html)
        tags = {tag for tag, _ in parsed.elements}
        self.assertFalse(tags & {"script", "link", "img", "iframe", "object"})
        for _, attributes in parsed.elements:
            self.assertFalse([name for name in attributes if name.startswith("on")])
            self.assertNotIn("src", attributes)
        self.assertNotRegex(html, r"https?://|@import|url\([^#]")

    def test_text_from_the_shop_is_escaped(self) -> None:
        self.run_.shop()
        evil = "</title><script>alert('1')</script>&amp;\""
        self.run_.record(USER, "get_cart", ApiError("conflict", evil))
        self.run_.record(USER, evil, {})
        self.run_.record(USER, "set_quantity", {"version": 9, "items": []}, item=evil)
        self.observations.leader_periods = [LeaderPeriod("s1", evil, 1, 100, 105)]
        self.observations.faults = [InjectedFault("kill", evil, 101, 103)]
        self.observations.leftovers = [evil]
        parsed = self.page()
        self.assertNotIn("script", {tag for tag, _ in parsed.elements})
        self.assertGreaterEqual(parsed.text.count(evil), 5)

    def test_violating_operations_are_highlighted_and_linked(self) -> None:
        self.run_.shop()
        stale = self.run_.read_inventory()
        stale.response["items"][0]["stock"] = 50
        parsed = self.page()
        self.assertIn("✗ wrong: S5", parsed.text)
        self.assertIn("part of a violation", parsed.text)
        number = 1 + self.observations.operations.index(stale)
        marked = [
            attributes["id"]
            for tag, attributes in parsed.elements
            if tag == "g"
            and "id" in attributes
            and "bad" in (attributes["class"] or "")
        ]
        self.assertIn(f"op{number}", marked)
        hrefs = [attributes.get("href") for tag, attributes in parsed.elements]
        self.assertIn(f"#op{number}", hrefs)

    def test_lanes(self) -> None:
        """The timeline shows its lanes, every operation and leader changes."""
        self.run_.shop()
        self.observations.leader_periods = [
            LeaderPeriod("s1", "s1r0", 1, 100, 102),
            LeaderPeriod("s1", "s1r1", 2, 103, 110),
        ]
        self.observations.faults = [InjectedFault("kill", "s1r0", 102, 104)]
        unknown = self.run_.record(USER, "checkout")
        timeline = SvgTimeline(self.observations, [])
        self.assertEqual(
            timeline.labels(),
            ["faults", "lb led by", "s1 led by", "it led by", "operator", "user0.0"],
        )
        parsed = ParsedPage(timeline.svg())
        bars = [a["id"] for tag, a in parsed.elements if tag == "g" and "id" in a]
        self.assertEqual(len(bars), len(self.observations.operations))
        self.assertEqual(parsed.of_class("change"), ["line"])
        self.assertIn("s1r1 leads s1 from here on (term 2)", parsed.text)
        self.assertIn("kill s1r0, 2.0 s", parsed.text)
        self.assertIn("add_to_cart A 2 · done · 100 ms · at 0.400 s", parsed.text)
        self.assertIn(f"{unknown.call} · outcome unknown", parsed.text)

    @pytest.mark.standard
    def test_many_operations(self) -> None:
        """With too many operations, only the failed and the slowest ones are drawn."""
        self.run_.shop()
        for _ in range(LIVE_BARS_MAX):
            self.run_.record(USER, "get_cart", {"version": 2, "items": []})
        self.run_.record(USER, "get_cart")
        timeline = SvgTimeline(self.observations, [])
        svg = timeline.svg()
        self.assertEqual(svg.count('id="op'), LIVE_BARS_MAX)
        self.assertEqual(timeline.left_out, 8)
        self.assertIn(
            f'id="op{len(self.observations.operations)}" class="unknown"', svg
        )
        self.assertIn("8 fast, successful operations are not drawn", self.html())

    def test_run_without_operations_has_a_report(self) -> None:
        parsed = self.page()
        self.assertIn("this run could not check it", parsed.text)

    def test_no_secrets(self) -> None:
        """Neither the report nor the history contains a password or a session token."""
        self.run_.shop()
        self.run_.record(
            "operator", "login", {"session": "it.token"}, password="secret99"
        )
        # This impossible login causes a violation, which prints the whole operation.
        args = {"username": USER, "password": SCOPE.password("another")}
        self.run_.record(USER, "login", {"user": USER, "session": "s1.token"}, **args)
        file = io.StringIO()
        history_file.write(self.observations, file)
        self.assertIn("the username", self.html())
        for text in (file.getvalue(), self.html()):
            self.assertNotIn(SCOPE.secret, text)
            self.assertNotIn(".token", text)
            self.assertNotIn("secret99", text)


class HistoryFileTests(ReportCase):
    def test_each_operation_is_one_json_line(self) -> None:
        self.run_.shop()
        self.run_.record(USER, "checkout", ApiError("empty_cart", "It is empty."))
        self.run_.record(USER, "checkout")
        file = io.StringIO()
        history_file.write(self.observations, file)
        lines = [json.loads(line) for line in file.getvalue().splitlines()]
        self.assertEqual(len(lines), len(self.observations.operations))
        self.assertEqual([line["invoked"] for line in lines][:3], [1, 3, 5])
        first, refused, unknown = lines[0], lines[-2], lines[-1]
        self.assertEqual(first["args"]["item"], A)
        self.assertEqual((first["called"], first["ended"]), (0.0, 0.1))
        self.assertEqual(first["answer"]["items"][0]["stock"], 50)
        self.assertEqual(refused["refused"]["code"], "empty_cart")
        self.assertEqual((unknown["ending"], unknown["returned"]), ("unknown", None))
        self.assertEqual(lines[2]["args"]["password"], "password of user0.0")
        self.assertEqual(lines[3]["answer"]["session"], "s1....")


class StatisticsTests(ReportCase):
    def test_outcomes_and_latencies_are_grouped_by_call(self) -> None:
        self.run_.shop()
        self.run_.record(USER, "checkout", ApiError("empty_cart", "It is empty."))
        self.run_.record(USER, "checkout")
        rows = {row.call: row for row in statistics.rows(self.observations.operations)}
        self.assertEqual(list(rows)[-1], "all")
        checkout = rows["checkout"]
        self.assertEqual(checkout.outcomes, {"ok": 1, "refused": 1, "unknown": 1})
        self.assertEqual(len(checkout.seconds), 2)
        self.assertAlmostEqual(checkout.quantile(0.99) or 0, 0.1)
        self.assertIsNone(
            statistics.CallStatistics("x", checkout.outcomes, ()).quantile(0.5)
        )

    def test_quantiles(self) -> None:
        row = statistics.CallStatistics(
            "x", Counter(), tuple(n / 100 for n in range(100))
        )
        self.assertEqual([row.quantile(q) for q in (0.5, 0.99, 1.0)], [0.5, 0.99, 0.99])
