"""Adds the demo's groups and ports to a configuration file that lists no groups.

An owner who runs the demo can therefore start a ``cartnet.ini`` with just the section
that they need, such as ``[mail]``.
"""

from collections.abc import Mapping
from typing import Final

from cartnet.base.resources import resource
from cartnet.config.groups import is_group_section
from cartnet.config.sections import UNSET, ConfigurationError, Section, read_ini
from cartnet.replication.cluster.endpoint_strings import parse_endpoint

FILE_NAME: Final = "cartnet.ini"
"""The name of the default configuration file, and of the packaged demo."""

DEMO_NAME: Final = "demo"
"""The name of the demo's cluster, and of any cluster whose file gives no name."""

_PORT_SECTIONS: Final = ("console", "admin")


def needs_demo_defaults(values: Mapping[str, Mapping[str, str]]) -> bool:
    """Return whether a file's sections name neither a group nor an ``engine``."""
    engine = values.get("cluster", {}).get("engine", UNSET)
    return engine == UNSET and not any(map(is_group_section, values))


def add_demo_defaults(sections: dict[str, Section]) -> None:
    """Add the demo's groups, and the demo's value for each port that is not set.

    Nothing else is taken from the demo, so fault injection stays off.
    """
    path = resource(FILE_NAME)
    demo = read_ini(path.read_text("utf-8"), FILE_NAME)
    # In an editable installation, this is the checkout's file, which users may edit.
    if needs_demo_defaults(demo) or any(
        "listen" not in demo.get(name, {}) for name in _PORT_SECTIONS
    ):
        raise ConfigurationError(
            f"The demo's groups or ports are missing from {path}. Restore that file,"
            " and add your sections to it or keep them in another folder."
        )
    for name in filter(is_group_section, demo):
        sections[name] = Section(sections["cluster"].source, name, demo[name])
    for name in _PORT_SECTIONS:
        sections[name].set_default("listen", demo[name]["listen"])
    if "stripe" in sections and not sections["shop"].has("url"):
        _use_console_as_url(sections["console"], sections["shop"])


def _use_console_as_url(console: Section, shop: Section) -> None:
    """Default ``[shop] url`` to the console's address, if there is one.

    Stripe needs that URL to send customers back to the shop.
    """
    listen = console.endpoint("listen")
    if listen is not None and (endpoint := parse_endpoint(listen)).port:
        url = endpoint.local_url(endpoint.port).removesuffix("/")
        shop.set_default("url", url)
        shop.warn(
            "url",
            f"This key is not set, so Stripe and the links in emails send customers to"
            f" {url}. Set it to the shop's public address before you open the shop.",
        )
