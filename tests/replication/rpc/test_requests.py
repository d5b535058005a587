import json
from typing import Any

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import INTEGER_MAX, JSON_DELIMITERS_MAX
from cartnet.replication.rpc.requests import (
    InvalidRequest,
    Request,
    decode_request,
    encode_request,
)
from cartnet.replication.rpc.strict_json import JSON_DEPTH_MAX, NotJson, parse_strictly
from cartnet.shop.assembly.definitions import CALL_TABLE, decode_arguments
from tests.replication.rpc.garbage import lines_like
from tests.replication.rpc.samples import SAMPLES

text = st.text(st.characters(exclude_categories=["Cs"], exclude_characters="\0"))
ids = st.integers(-INTEGER_MAX, INTEGER_MAX) | text.filter(lambda t: 0 < len(t) <= 64)
keys = st.text(st.characters(min_codepoint=32, max_codepoint=126), min_size=1)
values = st.recursive(
    st.none() | st.booleans() | st.integers(-INTEGER_MAX, INTEGER_MAX) | text,
    lambda inner: (
        st.lists(inner, max_size=3) | st.dictionaries(text, inner, max_size=3)
    ),
    max_leaves=9,
)


def parsed(request: Request) -> dict[str, Any]:
    """Return a request's fields, with its arguments decoded."""
    fields = msgspec.structs.asdict(request)
    return {**fields, "args": msgspec.json.decode(request.args)}


def outcome(line: bytes) -> tuple[Any, ...]:
    """Return a line's validated fields and arguments, or its id and error code."""
    try:
        request = decode_request(line, CALL_TABLE)
    except InvalidRequest as bad:
        return (bad.id, bad.error.code)
    try:
        arguments = decode_arguments(request.call, request.args, trusted=False)
    except ApiError as refused:
        return (request.id, refused.code)
    return (*parsed(request).items(), arguments)


class RequestTests(SynchronousTestCase):
    """Valid requests."""

    @given(
        ids,
        st.sampled_from(["get_cart", "checkout", "none"]),
        st.dictionaries(text, values, max_size=4),
        st.none() | text.filter(lambda t: len(t) < 99),
        st.none() | keys.filter(lambda k: len(k) <= 64),
        st.booleans(),
    )
    def test_round_trip(
        self,
        request_id: int | str,
        call: str,
        args: dict[str, Any],
        session: str | None,
        key: str | None,
        stale: bool,
    ) -> None:
        """A request comes out as it went in, on one line."""
        stale = stale and call == "get_cart"
        line = encode_request(
            request_id, call, args, session=session, key=key, stale=stale
        )

        self.assertNotIn(b"\n", line)
        self.assertEqual(
            parsed(decode_request(line, CALL_TABLE)),
            {
                "id": request_id,
                "call": call,
                "args": args,
                "session": session,
                "key": key,
                "stale": stale,
            },
        )

    def test_optional_fields(self) -> None:
        """Optional fields may be omitted or null, and ``args`` may be omitted."""
        for line in [
            b'{"id":1,"call":"ping"}',
            b' {"call" : "ping", "args" : {} , "id" : 1}\t',
            b'{"id":1,"call":"ping","session":null,"key":null,"stale":false}',
        ]:
            self.assertEqual(
                parsed(decode_request(line, CALL_TABLE)), parsed(Request(1, "ping"))
            )


class BadLineTests(SynchronousTestCase):
    """Invalid lines get ``bad_request``, with their id if it is usable."""

    def assert_bad(
        self, line: bytes, request_id: int | str | None, expected: str
    ) -> None:
        with self.assertRaises(InvalidRequest) as raised:
            decode_request(line, CALL_TABLE)
        self.assertEqual(raised.exception.id, request_id, line[:80])
        self.assertEqual(raised.exception.error.code, "bad_request")
        self.assertIn(expected, raised.exception.error.message)
        self.assertLess(len(raised.exception.error.message), 400)

    def test_not_a_json_object(self) -> None:
        """A line that is not a JSON object gets an error without an id."""
        for line, expected in [
            (b"", "not JSON"),
            (b"hello", "not JSON"),
            (b'{"id": 1, "call": "pi', "not JSON"),
            (b'{"id": 1, "call": "ping"', "not JSON"),
            (b'{"id": 1, "call": "ping"}}', "not JSON"),
            (b'{"id": 1, "call": "ping",}', "not JSON"),
            (b'{"id": 1, "call": "p\xffng"}', "not UTF-8"),
            (b'{"id": 1, "call": "ping", "args": {"a": "\xed\xa0\x80"}}', "not UTF-8"),
            (b'\xef\xbb\xbf{"id": 1, "call": "ping"}', "not JSON"),
            (b'{"id": 1, "call": "ping", "args": {"a": NaN}}', "NaN"),
            (b'{"id": 1, "call": "ping", "args": {"a": -Infinity}}', "Infinity"),
            (b'{"id": 1, "call": "ping", "args": {"a": "\x00"}}', "not JSON"),
            (b"[" * 1_000, "not JSON"),
            (b'{"id": 1, "args": ' + b"[" * 1_000, "not JSON"),
            (b"[" * 100_000, "quotes, commas and brackets"),
            (b"null", "an object, not null"),
            (b"[1]", "an object, not a list"),
            (b'"x"', 'an object, not "x"'),
        ]:
            self.assert_bad(line, None, expected)

    def test_invalid_fields(self) -> None:
        """An error keeps the request's id, however wrong the other fields are."""
        deep = JSON_DEPTH_MAX + 1
        for rest, expected in [
            (b"", "call is missing"),
            (b', "call": 5', "call must be"),
            (b', "call": ""', "call must be"),
            (b', "call": "ping", "more": 1', 'no field "more"'),
            (b', "call": "ping", "call": "ping"', '"call" occurs twice'),
            (b', "call": "ping", "args": {}, "args": {}', '"args" occurs twice'),
            (b', "call": "ping", "c\\u0061ll": "ping"', '"call" occurs twice'),
            (b', "call": "ping", "session": 5', "session must be"),
            (b', "call": "ping", "session": "' + b"x" * 257 + b'"', "session must be"),
            (b', "call": "ping", "key": ""', "key must be"),
            (b', "call": "ping", "key": "' + b"k" * 65 + b'"', "key must be"),
            (b', "call": "ping", "key": "\xc3\xa9"', "key must be"),
            (b', "call": "ping", "key": "\\n"', "key must be"),
            (b', "call": "ping", "key": 5', "key must be"),
            (b', "call": "ping", "stale": 1', "stale must be"),
            (
                b', "call": "add_to_cart", "stale": true',
                "stale is allowed only for reads: check_trial_link, find_items,",
            ),
            (b', "call": "ping", "args": "\\ud800"', "half a surrogate pair"),
            (b', "call": "ping", "args": {"\\u0000": 1}', "NUL"),
            (b', "call": "p\\ud800"', "half a surrogate pair"),
            (b', "args": ' + b"[" * deep + b"]" * deep, "32 levels deep"),
            (b', "args": ' + b"[" * 900 + b"]" * 900, "32 levels deep"),
            (b', "x": ' + b'{"a":' * deep + b"1" + b"}" * deep, "32 levels deep"),
            (b', "more": ' + b"9" * 30, "outside the range"),
            (b', "more": ' + b"9" * 5_000, "outside the range"),
            (b', "more": 1e999', "too large"),
        ]:
            self.assert_bad(b'{"id": 7' + rest + b"}", 7, expected)
            self.assert_bad(b'{"id": "x:y"' + rest + b"}", "x:y", expected)

    def test_invalid_ids(self) -> None:
        """An invalid id is replaced by null in the error."""
        for given_id in [
            b"null", b"true", b"1.0", b"1e3", b"[]", b"{}", b'""', b"9007199254740993",
            b"9" * 30, b'"' + b"x" * 65 + b'"', b'"\\ud800"', b'"\\u0000"',
            b'1, "id": 1', b'1, "i\\u0064": 2',
        ]:  # fmt: skip
            line = b'{"id": ' + given_id + b', "call": "ping"}'
            with self.assertRaises(InvalidRequest) as raised:
                decode_request(line, CALL_TABLE)
            self.assertIsNone(raised.exception.id, line)
        self.assert_bad(b'{"call": "ping"}', None, "id is missing")

    def test_depth_of_32_is_permitted(self) -> None:
        """JSON at exactly the depth limit is not rejected for its depth."""
        inner = JSON_DEPTH_MAX - 1
        line = b'{"id": 7, "args": ' + b"[" * inner + b"]" * inner + b"}"
        self.assert_bad(line, 7, "call is missing")
        brackets = b'{"id": 7, "call": "ping", "key": "' + b"[{" * 30 + b'"}'
        self.assertEqual(decode_request(brackets, CALL_TABLE).key, "[{" * 30)

    def test_input_is_quoted_briefly(self) -> None:
        """An error quotes only a little of the input, in printable ASCII."""
        for name in ["\x1b[31m\r\x7f\x85", "x" * 100_000, "\u202e\ud83d\ude00"]:
            line = json.dumps({"id": 7, "call": "ping", name: 1}).encode()
            with self.assertRaises(InvalidRequest) as raised:
                decode_request(line, CALL_TABLE)
            message = raised.exception.error.message
            self.assertTrue(message.isascii())
            self.assertTrue(message.isprintable())
            self.assertLess(len(message), 200)


class GarbageTests(SynchronousTestCase):
    """Fuzzed lines."""

    def test_garbage_is_rejected(self) -> None:
        """Fuzzed lines either decode or are rejected with an API error."""
        refused = 0
        for line in lines_like(SAMPLES, count=10_000):
            _, *rest = outcome(line)
            refused += rest[0] in ("bad_request", "forbidden")
        self.assertGreater(refused, 5_000)

    @pytest.mark.standard
    def test_fast_and_strict_paths_agree(self) -> None:
        """The fast path and the strict path give the same result."""
        taken = 0
        for line in lines_like(SAMPLES, count=10_000, seed=8):
            fast = outcome(line)
            # Escaping a letter forces the strict path without changing the meaning.
            slow = outcome(line.replace(b'"id"', b'"\\u0069d"', 1))
            if len(fast) > 2:
                taken += 1
                self.assertEqual(fast, slow, line)
            elif line.count(b'"id"') == 1:
                self.assertEqual(fast, slow, line)
        self.assertGreater(taken, 500)

    @given(st.binary(max_size=200))
    def test_bytes_never_break_it(self, line: bytes) -> None:
        """Random bytes raise only the expected exception."""
        self.assertRaises(InvalidRequest, decode_request, line, CALL_TABLE)


class StrictParserTests(SynchronousTestCase):
    """The strict parser by itself."""

    @given(values)
    def test_reads_what_json_reads(self, value: Any) -> None:
        """Valid JSON is parsed to the same value as by the json module."""
        result = parse_strictly(json.dumps(value).encode())

        self.assertEqual((result.value, result.fault), (value, None))

    @given(
        st.lists(
            st.tuples(
                st.sampled_from([b'"a"', b'"b"', b'"a:"', b'"\xc3\xa4"', b'"\xff"']),
                st.sampled_from(
                    [
                        *(b"1", b"-0", b"01", b"2.0", b"1e2", b"true", b"null", b"NaN"),
                        *(b'"x"', b'":"', b'"\0"', b'"\xed\xa0\x80"', b"[]", b"{}"),
                        *(b"%d" % n for n in (INTEGER_MAX, -INTEGER_MAX - 1, 2**64)),
                    ]
                ),
            ),
            max_size=3,
        )
    )
    def test_short_and_long_objects_agree(self, pairs: Any) -> None:
        """The fast path for short, flat objects gives the result of the full parser."""

        def outcome(line: bytes) -> str:
            try:
                return repr(parse_strictly(line))
            except NotJson as error:
                return str(error)

        line = b"{%s}" % b",".join(map(b":".join, pairs))
        self.assertEqual(outcome(line), outcome(line + b" " * 1_000))

    def test_too_many_values(self) -> None:
        """A line with too many values is rejected, and only its id is parsed."""
        for value in [b"{}", b"[]", b"1", b'""', b'{"a":1,"a":1}', b'"\\n"']:
            values = b",".join([value] * JSON_DELIMITERS_MAX)
            result = parse_strictly(b'{"args":{"a":[' + values + b']},"id":7}')

            self.assertEqual(result.value, {"id": 7})
            self.assertIn("quotes, commas and brackets", str(result.fault))

    def test_bad_lines_are_not_slow(self) -> None:
        """Pathological lines are parsed in linear time."""
        size = 200_000
        for line in [
            b'{"id":1,"a":' + b"{" * 40 + b'"\\' * size,
            b'{"id":1,"a":' + b"[" * 40 + b"[]," * size,
            b"{" + b'"a":1,' * size + b'"a":1}',
            b'{"id":' + b"9" * size + b"}",
        ]:
            self.assertRaises(InvalidRequest, decode_request, line, CALL_TABLE)
