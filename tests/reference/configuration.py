"""Generates ``configuration.md`` from the annotated fields and their docstrings."""

import re
from collections.abc import Iterator
from typing import Final

from cartnet.base.docstrings import describe_fields
from cartnet.config import backups, groups, sections, shop, stripe
from cartnet.config.configuration import Configuration, Timing, parse
from cartnet.config.notifications import Alerts, Mail, Webhook
from cartnet.config.sections import ConfigurationError, Section
from cartnet.config.settings import INLINE, Setting, _annotations
from tests.reference import format_table
from tests.reference.passages import format_page, read_passage, to_sentence

_OWNERS: Final[dict[str, tuple[type, ...]]] = {
    "cluster": (Configuration,),
    "console": (Configuration,),
    "admin": (Configuration,),
    "operator": (Configuration,),
    "shop": (shop.ShopConfig,),
    "mail": (Mail,),
    "stripe": (stripe.StripeConfig,),
    "backup": (backups.Backups, backups.Offsite),
    "alerts": (Alerts,),
    "invoices": (Configuration,),
    "webhook": (Webhook,),
    "timing": (Timing,),
}
"""The classes that declare the keys of each section, apart from the groups'."""

_INTRODUCTION: Final = """\
These are the sections and keys of `cartnet.ini`. `cartnet config` prints the values
that are in effect, and
[Changing the configuration](../operator/README.md#changing-the-configuration) says how
to apply a change."""

_PREFACES: Final = {
    "console": "The console is cartnet's web server.",
    "shop": read_passage(shop).to_markdown(),
    "webhook": "Give each webhook a section `[webhook:NAME]`, with a name of your own.",
}

_OTHER_VARIABLES: Final = {
    "CARTNET_STOP_SECONDS": "The seconds after which the service manager kills a"
    " stopping process. It limits the last upload of the off-site backup.",
    "PGPASSWORD": "PostgreSQL's password, if `[cluster] engine` has none.",
    "SSL_CERT_FILE": "The certificate authorities to trust instead of the system's."
    " Restart cartnet after you change the file.",
    "TMPDIR": "The folder for the temporary files of imports, checks and backups.",
}


def generate() -> str:
    blocks = [_INTRODUCTION, read_passage(sections).to_markdown()]
    for section, owners in _OWNERS.items():
        rows = {row[0]: row for owner in owners for row in _list_keys(owner, section)}
        table = format_table(("key", "default", "description"), rows.values())
        blocks += [f"## `[{section}]`", _PREFACES.get(section, ""), table]
    blocks += ["## `[shard]`", read_passage(groups).to_markdown()]
    for section in ("balancer", "inventory"):
        blocks += [f"## `[{section}]`", "Set `replicas`, as for [a shard](#shard)."]
    return format_page("Configuration", *blocks, *_describe_variables())


def _list_keys(owner: type, section: str) -> Iterator[tuple[str, str, str]]:
    """Yield each key's row. A ``:key`` text takes precedence over its ``:ivar``."""
    for name, kind, setting in _annotations(owner):
        if setting is INLINE:
            yield from _list_keys(kind, section)
        elif setting.section in ("", section):
            key = setting.key or name
            texts = read_passage(owner).entries("key")
            text = texts.get(key) or describe_fields(owner).get(name)
            assert text, f"Explain {name} in the docstring of {owner.__name__}."
            text = f"{to_sentence(text)} {_describe_range(setting, key)}"
            yield f"`{key}`", _format_default(owner, name, setting), text


def _format_default(owner: type, name: str, setting: Setting) -> str:
    if setting.is_required:
        return "required"
    defaults = parse("", "cartnet.ini") if name == "topology" else owner
    value = getattr(defaults, name, None)
    text = "no" if value is False else setting.format(value)
    return f"`{text}`" if text else ""


def _describe_range(setting: Setting, key: str) -> str:
    """Return the range of a whole number, which its parser names when it fails."""
    try:
        setting.parse(Section("", "", {key: ""}), key)
    except ConfigurationError as error:
        if found := re.search(r"whole number from (\d+) to (\d{1,9})$", str(error)):
            return f"The range is {found[1]} to {found[2]}."
    return ""


def _describe_variables() -> Iterator[str]:
    texts = {
        variable: f"The value of `[{section}] {key}`, if the section omits that key."
        for section, module in (("backup", backups), ("stripe", stripe))
        for key, variable in module.VARIABLES.items()
    }
    rows = [(f"`{name}`", text) for name, text in (texts | _OTHER_VARIABLES).items()]
    yield "## Environment variables"
    yield format_table(("variable", "description"), rows)
    yield "Variables that begin with `AWS_` are ignored."
