"""Checks that lists which are defined in two places agree with each other."""

import re
from typing import get_args

from cartnet.base.resources import resource
from cartnet.shop.api.admin_commands import ADMIN_COMMANDS, REPLICA_CONTROLS
from cartnet.shop.assembly import definitions
from cartnet.shop.settings.entries import ShippingMethod
from cartnet.shop.settings.entry_args import ShippingMethodArgs
from cartnet.shop.settings.model import Settings
from cartnet.web.report import EventKind


def test_shipping_methods() -> None:
    """A shipping method can be written back with the fields that it was read with."""
    written = ShippingMethodArgs.__struct_encode_fields__
    assert written == ShippingMethod.__struct_encode_fields__


def test_settings() -> None:
    """The settings are their version and the arguments of ``change_settings``."""
    call = definitions.CALLS["change_settings"]
    arguments = set(call.arguments.__struct_encode_fields__) - set(call.trusted_fields)
    differing = arguments ^ set(Settings.__struct_encode_fields__)
    assert differing == {"version", "expected_version"}


def test_events() -> None:
    """Every control command has a kind of event on the console's timeline."""
    events = {
        ADMIN_COMMANDS[name].event or ADMIN_COMMANDS[name].past_tense
        for name in REPLICA_CONTROLS
    }
    assert events <= set(get_args(EventKind))


def keys_in(script: str) -> list[str]:
    """Return the keys of the object literal in a JavaScript file."""
    text = (resource("web_console") / "js" / script).read_text("utf-8")
    return re.findall(r'(?m)^  "?([\w-]+)"?: \{', text)


def test_buttons() -> None:
    """The operator's page has a button for each control command, and no others."""
    assert set(keys_in("operator/cluster/verbs.js")) == {*REPLICA_CONTROLS, "transfer"}
