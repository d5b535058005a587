"""Protects newer settings (those marked with ``Since``) during a rolling upgrade.

A process of the previous release ignores a setting that it lacks when it reads the
settings, and drops it when it saves them. Both are harmless while the setting has its
default. Before any other value is saved, those processes are therefore shut out.

A marked setting that has its default is left out of the saved JSON, and of the hash
that is stored with an idempotency key. The marks must therefore stay for ever.
"""

from collections.abc import Mapping
from typing import Any, Final

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.shop.api.annotations import annotated_fields
from cartnet.shop.settings.entries import PaymentMethod, ShippingMethod
from cartnet.shop.settings.model import Settings

NEWER_SETTINGS: Final = {
    name: annotation.version
    for name, annotation in annotated_fields(Settings, Since).items()
}
"""The format version of each setting that release 0.6.0 lacks."""

NEWER_METHOD_FIELDS: Final = {
    "shipping_methods": annotated_fields(ShippingMethod, Since),
    "payment_methods": annotated_fields(PaymentMethod, Since),
}
"""The fields that release 0.6.0 lacks, for each setting that lists methods."""

_DEFAULTS: Final = msgspec.to_builtins(Settings())


def omit_newer_defaults(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return ``values`` without any of ``NEWER_SETTINGS`` that is set to its default.

    :param values: JSON values by name. In a change, None stands for the default.
    """
    return {
        name: value
        for name, value in values.items()
        if name not in NEWER_SETTINGS or value not in (None, [], _DEFAULTS[name])
    }


def is_unknown_to_previous_release(name: str) -> bool:
    """Return whether the previous release lacks a setting."""
    return NEWER_SETTINGS.get(name, 0) > versions.OLDEST_SERVED


def to_json_values(settings: Settings) -> dict[str, Any]:
    """Return the settings in the form that the inventory saves and responds with."""
    return omit_newer_defaults(msgspec.to_builtins(settings))
