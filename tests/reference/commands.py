"""Generates ``commands.md`` from the options' help and the admin commands."""

import argparse
import re
import sys
import textwrap
from collections.abc import Iterable, Iterator
from typing import Final

from cartnet import tap
from cartnet.shop.api import admin_commands
from cartnet.tools.commands.options import CONFIG, CONSOLE, DATA
from cartnet.tools.main import make_parser
from tests.reference import format_table
from tests.reference.passages import (
    format_names,
    format_page,
    read_passage,
    to_sentence,
)

_SHARED: Final = [*CONFIG._actions, *DATA._actions, *CONSOLE._actions]
_HEADER: Final = ("option", "description")
_LITERAL: Final = re.compile(r"(?<![\w`-])--[a-z-]+|\w+://\S*\w")

_INTRODUCTION: Final = """\
`twistd cartnet` runs the shop, the tools of `cartnet` look after it, and
[admin commands](#admin-commands) control a running cluster. `cartnet TOOL --help` lists
a tool's options, and `cartnet --version` prints the release."""

_SHARED_TEXT: Final = """\
Several tools take these options. A tool that logs in as `operator` takes the password
from `--password-file`, or else from `[operator] password`, or else from the file
`operator-password` in the data folder. The host in `--url` is a name or an IPv4
address."""


def generate() -> str:
    return format_page(
        "Commands",
        _INTRODUCTION,
        *_describe_twistd(),
        "## Shared options",
        _SHARED_TEXT,
        _format_options(_SHARED),
        *_describe_tools(),
        *_describe_admin_commands(),
    )


def _describe_twistd() -> Iterator[str]:
    options = tap.Options()
    letters = {name: key for key, name in options.synonyms.items() if len(key) == 1}
    rows = []
    for option in sorted(set(options.longOpt) - {"help"}):
        name = option.removesuffix("=")
        short = [f"-{letters[name]}"] if name in letters else []
        usage = format_names(*short, f"--{option.replace('=', ' VALUE')}")
        rows.append((usage, _format_help(options.docs[name])))
    yield "## `twistd cartnet`"
    yield options.longdesc
    yield format_table(_HEADER, rows)
    yield read_passage(tap).to_markdown()


def _describe_tools() -> Iterator[str]:
    actions = make_parser()._actions
    [tools] = [each for each in actions if isinstance(each, argparse._SubParsersAction)]
    summaries = {each.dest: each.help for each in tools._choices_actions}
    for name, parser in sorted(tools.choices.items()):
        yield f"## `cartnet {name}`"
        yield f"```\n{_format_usage(name, parser)}\n```"
        yield from _format_description(parser.description or summaries[name] or "")
        yield _format_options(each for each in parser._actions if each not in _SHARED)
        yield from _format_description(parser.epilog or "")
        module = sys.modules[parser.get_default("run").__module__]
        yield read_passage(module).to_markdown()


def _describe_admin_commands() -> Iterator[str]:
    rows = [
        (f"`{each.usage}`", f"{to_sentence(each.description)} {to_sentence(each.note)}")
        for each in admin_commands.ADMIN_COMMANDS.values()
    ]
    yield "## Admin commands"
    yield read_passage(admin_commands).to_markdown()
    yield format_table(("command", "description"), rows)


def _format_usage(name: str, parser: argparse.ArgumentParser) -> str:
    """Return a usage line. That of argparse depends on the version of Python."""
    words = ["cartnet", name]
    words += [f"[{_list_forms(a)[0]}]" for a in parser._actions if a in _SHARED]
    if any(a.option_strings and a not in _SHARED for a in parser._actions[1:]):
        words.append("[OPTIONS]")
    for action in parser._get_positional_actions():
        form = {"?": "[{}]", "+": "{}..."}.get(str(action.nargs), "{}")
        words.append(form.format(action.metavar))
    return " ".join(words)


def _format_options(actions: Iterable[argparse.Action]) -> str:
    rows = [
        (format_names(*_list_forms(action)), _format_help(action.help))
        for action in actions
        if action.help and action.help != argparse.SUPPRESS and action.dest != "help"
    ]
    return format_table(_HEADER, rows) if rows else ""


def _list_forms(action: argparse.Action) -> list[str]:
    """Return the ways to write an argument, such as ``-c FILE``."""
    value = action.metavar or "|".join(action.choices or ())
    return [f"{flag} {value}".strip() for flag in action.option_strings or [""]]


def _format_description(text: str) -> Iterator[str]:
    for block in text.strip().split("\n\n"):
        if block.startswith(" "):
            yield f"```\n{textwrap.dedent(block)}\n```"
        else:
            yield _format_help(block)


def _format_help(text: str) -> str:
    return to_sentence(_LITERAL.sub(r"`\g<0>`", " ".join(text.split())))
