"""The comparison reports breaking changes and ignores additions."""

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from tests.released.comparison import (
    Difference,
    differences,
    has_only_new_names,
    normalise,
)
from tests.released.conversation import CONVERSATIONS, read
from tests.released.corrections import INTENDED, is_intended, matches

CART = {
    "version": 3,
    "items": [{"item": "A", "quantity": 2, "price": 100}],
    "total": 200,
    "pending": None,
}
LIST = "s1r0  127.0.0.1:5005  alive  leader  term=1\ns1r1  127.0.0.1:5006  dead   -\n"


class ComparisonTests(SynchronousTestCase):
    """Comparing a release's response with today's."""

    def found(self, released: Any, today: Any, request: str = "") -> list[str]:
        """Return the paths at which the two responses differ."""
        pair = normalise(released, {}), normalise(today, {})
        return [each.at for each in differences(request, *pair)]

    def test_fields(self) -> None:
        """Fields may be added, but not removed or changed in value or type."""
        self.assertEqual(self.found(CART, CART | {"discount": 0}), [])
        less = {name: part for name, part in CART.items() if name != "pending"}
        self.assertEqual(self.found(CART, less), ["pending"])
        self.assertEqual(self.found(CART, CART | {"total": 201}), ["total"])
        self.assertEqual(self.found(CART, CART | {"total": 200.0}), ["total"])
        self.assertEqual(self.found(CART, CART | {"total": None}), ["total"])
        self.assertEqual(self.found(CART, CART | {"items": []}), ["items"])
        free = [CART["items"][0] | {"price": 0}]
        self.assertEqual(self.found(CART, CART | {"items": free}), ["items.0.price"])

    def test_lists_of_names(self) -> None:
        """An old archive's list may gain only the known new names of its own field."""
        self.assertTrue(
            has_only_new_names("rights", ["orders"], ["orders", "settings", "packing"])
        )
        for other in (["orders", "cluster"], ["cluster", "settings"], []):
            self.assertFalse(has_only_new_names("rights", ["orders"], other))
        self.assertFalse(has_only_new_names("ask", [], ["settings"]))

    def test_varying_fields(self) -> None:
        """Fields that vary between runs are compared only by type."""
        self.assertEqual(self.found(CART, CART | {"version": 4}), [])
        self.assertEqual(self.found(CART, CART | {"version": "4"}), ["version"])
        quick, idle = {"write_p50_ms": 2.5}, {"write_p50_ms": None}
        self.assertEqual(self.found(quick, idle) + self.found(idle, quick), [])
        token = "s1.W-rkd-j49jQ-LG0onhmXZkpuxoOm7jdH-bXsxj3Pb-k"
        other = "s1.21tDYOXOKUGr0s4aCPH4Rd0c7Rmj9vqZJHqUtORwzHU"
        self.assertEqual(self.found({"session": token}, {"session": other}), [])
        self.assertEqual(self.found({"session": token}, {"session": ""}), ["session"])

    def test_names(self) -> None:
        """A saved order id gets its own placeholder, unlike other order ids."""
        names = {"order": "988b87e76cea0151-18"}
        self.assertEqual(normalise("988b87e76cea0151-18", names), "{order}")
        self.assertEqual(normalise("988b87e76cea0151-19", names), "ORDER")

    def test_postcode_is_no_port(self) -> None:
        form = {"postcode_example": "26133"}
        self.assertEqual(normalise(form, {"lb0": "26133"}), form)

    def test_export_digest(self) -> None:
        """A digest may name another shop, but must keep the hashes of the fields."""
        old = "bzgkphttAttrwkfhvBppvzdnvwyhhkqrtvb"
        new = "dzpfvzhvAttrwkfhvBppvzdnvwyvqgzwndp"
        for text in ("{}", '"id","export_digest"\n"mug","{}"\n'):
            released, today = {"out": text.format(old)}, text.format(new)
            self.assertEqual(self.found(released, {"out": today}), [])
            other = {"out": today.replace("Bpp", "Bqq")}
            self.assertEqual(self.found(released, other), ["out"])

    def test_lines(self) -> None:
        """Lines may be added anywhere, and columns at the end of a line."""
        more = (
            LIST.replace("term=1", "term=2 load=7") + "s1r2  127.0.0.1:5007  dead  -\n"
        )
        self.assertEqual(self.found({"reply": LIST}, {"reply": more}), [])
        for old, new in (("alive", "up"), ("s1r1", "s1r3"), ("leader  term", "term")):
            other = LIST.replace(old, new)
            self.assertEqual(self.found({"reply": LIST}, {"reply": other}), ["reply"])

    def test_errors_keep_code_and_details(self) -> None:
        old = {"code": "conflict", "message": "no", "details": {"leader": "s1r0"}}
        self.assertEqual(self.found(old, old | {"message": "that is not possible"}), [])
        self.assertEqual(self.found(old, old | {"message": ""}), ["message"])
        self.assertEqual(self.found(old, old | {"code": "timeout"}), ["code"])
        self.assertEqual(self.found(old, old | {"details": {}}), ["details.leader"])

    def test_prose_keeps_prefix_names_and_numbers(self) -> None:
        old = "cartnet: s1r0 has 3 files in a.ini: tell --data\n"
        new = "cartnet: use --data, because a.ini lists 3 files for s1r0\n"
        self.assertEqual(self.found({"err": old}, {"err": new}), [])
        for fact in ("cartnet: ", "s1r0", "3 ", "a.ini", "--data"):
            other = new.replace(fact, "")
            self.assertEqual(self.found({"err": old}, {"err": other}), ["err"], fact)
        self.assertEqual(self.found({"reply": "error: x"}, {"reply": "x"}), ["reply"])

    def test_help_keeps_options_and_commands(self) -> None:
        for request, old, new, removed in (
            (
                "$ cartnet ctl --help",
                "  --rows N  a\n",
                "--all\n--rows N b\n",
                "--rows",
            ),
            ("$ cartnet --help", "    talk  a\n", "    ctl  c\n    talk  b\n", "talk"),
            ("me@admin> help", "kill NAME  a\n", "list  c\nkill NAME   b\n", "NAME"),
        ):
            self.assertEqual(self.found({"out": old}, {"out": new}, request), [])
            less = {"out": new.replace(removed, "")}
            self.assertEqual(self.found({"out": old}, less, request), ["out"])

    def test_check_keeps_ids_and_verdicts(self) -> None:
        old = {"out": "S6    once        ok  \nclean\n"}
        for text, expected in (
            ("S6    idempotent  ok  \nclean\n", []),
            ("S6    once        not seen\nclean\n", ["out"]),
            ("S7    once        ok\nclean\n", ["out"]),
            ("S6    once        ok\n", ["out"]),
        ):
            found = self.found(old, {"out": text}, "$ cartnet check")
            self.assertEqual(found, expected, text)

    def test_reason_given_by_a_user_is_not_prose(self) -> None:
        self.assertEqual(self.found({"reason": "a"}, {"reason": "b"}), ["reason"])

    def test_report_keeps_its_summary_line(self) -> None:
        request = "$ cartnet import-catalog a.csv"
        old = {"out": "imported 2 items\ntry --stock\n"}
        for text, expected in (
            ("imported 2 items\nuse the option --stock\n", []),
            ("2 items imported\ntry --stock\n", ["out"]),
            ("imported 2 items\n", ["out"]),
        ):
            self.assertEqual(self.found(old, {"out": text}, request), expected)

    def test_check_keeps_the_verdict_before_a_summary(self) -> None:
        old = {"out": "S7    conserved  ok        11 items\n"}
        for text, expected in (
            ("S7    stock      ok        11 products\n", []),
            ("S7    conserved  not seen  11 items\n", ["out"]),
        ):
            found = self.found(old, {"out": text}, "$ cartnet check")
            self.assertEqual(found, expected, text)

    def test_advice_keeps_its_data(self) -> None:
        for request, old, new, count in (
            ("me@admin> add-replica", "replicas = {a} - {b}", "replicas = {b} {a}", 1),
            ("$ cartnet import-catalog a", "2 new, 5 removed", "5 new, 2 removed", 2),
        ):
            released = {"out": f"done\nso: {old}\n"}
            reworded = {"out": f"done\nnow: {old}\n"}
            self.assertEqual(self.found(released, reworded, request), [])
            changed = {"out": f"done\nso: {new}\n"}
            self.assertEqual(self.found(released, changed, request), ["out"] * count)


class IntendedTests(SynchronousTestCase):
    """Declaring a deliberate difference."""

    def faults(self, intended: Difference, released: Any, today: Any) -> list[str]:
        """Return the release's side of each difference that is not declared."""
        found = differences("curl /shop?a[]=1", released, today)
        return [each.released for each in found if not is_intended(each, [intended])]

    def test_every_field_must_match(self) -> None:
        intended = Difference("curl /shop?a[]=*", "*.days", "14", "30")
        old = {"body": {"days": 14}}
        self.assertEqual(self.faults(intended, old, {"body": {"days": 30}}), [])
        self.assertEqual(self.faults(intended, old, {"body": {"days": 300}}), ["14"])
        self.assertEqual(self.faults(intended, {"days": 14}, {"days": 30}), ["14"])
        elsewhere = Difference("curl /cart*", "*", "*", "*")
        self.assertEqual(self.faults(elsewhere, old, {"body": {"days": 30}}), ["14"])

    def test_declared_line_hides_no_other(self) -> None:
        intended = Difference("*", "out", "a = 1", "*")
        old, new = {"out": "a = 1\nb = 2\nc = 3\n"}, {"out": "a = 9\nb = 2\nc = 9\n"}
        self.assertEqual(self.faults(intended, old, new), ["c = 3"])

    def test_failed_request_cannot_be_declared(self) -> None:
        everything = Difference("*", "*", "*", "*")
        faults = self.faults(everything, {"ok": {}}, {"failed": "timed out"})
        self.assertEqual(faults, ["(a response)"])

    def test_each_entry_names_a_request(self) -> None:
        texts = [each.text for path in CONVERSATIONS.values() for each in read(path)]
        unused = [
            each
            for each in INTENDED
            if not any(matches(each.request, text) for text in texts)
        ]
        self.assertEqual(unused, [])
