"""Generates ``examples.md`` by sending its requests to a sample shop in memory.

``tests/system/clients/test_curl_examples.py`` runs the same commands with curl against
a real shop, and expects the same shortened responses.
"""

import json
import re
import tempfile
import textwrap
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from cartnet.web.http.routes import PREFIX
from tests.reference.calls import link_call
from tests.reference.example_requests import EXAMPLES, Example
from tests.shop.market import Market
from tests.shop.pictures.replicas import PictureGroup
from tests.web.documented_examples import ExampleRunner
from tests.web.http_harness import MarketConsole, asset_folder

RIGHTS: Final = ("catalogue", "orders", "payments", "settings")
"""The rights of the examples' API token."""

_INTRODUCTION: Final = f"""\
# Examples of calls

These commands show the most useful calls, with their responses from the sample shop.
To follow them, run `cartnet sample --shop` on a new shop, and
[get a token](../integrator/README.md#get-a-token) with the rights
{", ".join(f"`{each}`" for each in RIGHTS[:-1])} and `{RIGHTS[-1]}`.
Then set two shell variables, and run the commands in order. They change the shop, so do
not use one that has real customers.

```sh
API=http://127.0.0.1:8080{PREFIX}
TOKEN=paste-your-token-here
```

Each response is shown after its HTTP status. `...` marks what is left out, and values
that differ from shop to shop. The option `--json` needs curl 7.82 or later."""

_WIDTH: Final = 88
_ELEMENTS_SHOWN: Final = 2

_Fields = dict[str, "_Fields"]


@dataclass(frozen=True)
class Exchange:
    """An example with its response's status and shortened body."""

    example: Example
    response: str


def generate_page(exchanges: list[Exchange]) -> str:
    return "\n\n".join([_INTRODUCTION, *map(_format_exchange, exchanges)]) + "\n"


def run_in_memory() -> list[Exchange]:
    """Load the sample shop as ``cartnet sample --shop`` does, and run all examples."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        shop, pictures = Market(), PictureGroup(folder / "pictures").library
        console = MarketConsole(
            shop, asset_folder(folder / "assets"), pictures=pictures
        )
        stack.callback(console.stop)
        stack.callback(pictures.stop)
        token = shop.ask("create_token", shop.operator, name="examples", rights=RIGHTS)
        runner = ExampleRunner(
            console, API=f"http://127.0.0.1:8080{PREFIX}", TOKEN=token["token"]
        )
        loaded = runner.send(
            'curl -X POST "$API/catalogue/sample?shop=true"'
            ' -H "Authorization: Bearer $TOKEN"'
        )
        assert loaded.status == 200, loaded.body
        exchanges = []
        for example in EXAMPLES:
            shop.run(1)
            console.calls.requests.clear()
            response = runner.send(example.command)
            assert response.status < 300, (example.command, response.body)
            assert [each.call for each in console.calls.requests] == [example.call]
            runner.variables |= example.read_variables(response.json)
            shown = format_response(example, response.status, response.json)
            exchanges.append(Exchange(example, shown))
        return exchanges


def format_response(example: Example, status: int, body: Any) -> str:
    """Return a response's status and the example's fields of its body."""
    fields = _parse_fields(iter(re.findall(r"[\w*]+|[()]", example.fields)))
    return f"{status} {_format_value(body, fields, 0, len('200 '))}"


def _format_exchange(exchange: Exchange) -> str:
    example = exchange.example
    parts = [
        f"## {example.title}",
        f"{link_call(example.call)} {example.text}",
        f"```\n$ {example.command}\n{exchange.response}\n```",
    ]
    if example.keeps:
        variable, field = example.keeps
        parts.append(f"Put the response's `{field}` into the variable `{variable}`.")
    return "\n\n".join(parts)


def _parse_fields(words: Iterator[str]) -> _Fields:
    fields: _Fields = {}
    for word in words:
        if word == ")":
            break
        if word == "(":
            fields[next(reversed(fields))] = _parse_fields(words)
        else:
            fields[word] = {}
    return fields


def _format_value(value: Any, fields: _Fields, depth: int, lead: int = 0) -> str:
    """Return a shortened value as JSON, on one line if it fits.

    :param lead: The number of characters between the indentation and the value.
    """
    if isinstance(value, dict):
        brackets, parts = "{}", list(_format_members(value, fields, depth + 1))
    elif isinstance(value, list):
        shown = value[:_ELEMENTS_SHOWN]
        brackets, parts = "[]", [_format_value(e, fields, depth + 1) for e in shown]
    else:
        return json.dumps(value, ensure_ascii=False)
    if len(parts) < len(value):
        parts.append("...")
    line = ", ".join(parts)
    if "\n" not in line and 2 * depth + lead + len(line) + len("{},") <= _WIDTH:
        return line.join(brackets)
    lines = textwrap.indent(",\n".join(parts), "  ")
    return f"\n{lines}\n".join(brackets)


def _format_members(
    value: dict[str, Any], fields: _Fields, depth: int
) -> Iterator[str]:
    for field, inner in (fields or {name: {} for name in value}).items():
        name = field.removesuffix("*")
        assert name in value, f"{name} is missing from {value}"
        label = f'"{name}": '
        if name == field:
            yield label + _format_value(value[name], inner, depth, len(label))
        else:
            yield label + ('"..."' if isinstance(value[name], str) else "...")
