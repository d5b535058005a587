"""API calls and their arguments for the shop's settings."""

from typing import TYPE_CHECKING, Annotated, Any, Final

import msgspec
from msgspec import UNSET, UnsetType
from msgspec.structs import force_setattr

from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.addresses.calls import Country
from cartnet.shop.api.annotations import Trusted, annotated_fields
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, SingleLine, Total
from cartnet.shop.settings import upgrade
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.field_types import TimeZone
from cartnet.shop.settings.languages import Languages
from cartnet.shop.settings.model import Accepts, Settings
from cartnet.shop.settings.proposal import SettingsProposal


def _argument(name: str, accepted: Any) -> tuple[str, Any, UnsetType]:
    """Return the name, type and default of the argument that changes a setting."""
    if upgrade.is_unknown_to_previous_release(name):
        accepted = Annotated[accepted, Since(upgrade.NEWER_SETTINGS[name])]
    return name, accepted | UnsetType | None, UNSET


class _ExpectedVersion(Arguments, frozen=True):
    expected_version: Total


if TYPE_CHECKING:
    # The type checker need not know the generated fields, as no code reads them by
    # name.
    _Changes = _ExpectedVersion
else:
    _Changes = msgspec.defstruct(
        "_Changes",
        [
            _argument(name, annotation.field_type)
            for name, annotation in annotated_fields(Settings, Accepts).items()
        ],
        bases=(_ExpectedVersion,),
        namespace={"described_by": (Settings,)},
        frozen=True,
    )


class ChangeSettings(_Changes, frozen=True):
    """The settings to change. An absent one keeps its value, and null resets it.

    :ivar expected_version: The ``version`` from ``get_settings``. If somebody has saved
        the settings since then, the call fails with ``conflict``.
    """

    by: Trusted[SingleLine] | None = None
    # The settings in the configuration file of the process that received the call. The
    # first save uses them as its starting point.
    from_file: Trusted[Settings] | None = None

    def __post_init__(self) -> None:
        # Only the shop sets this, but programs send back all that they have read.
        force_setattr(self, "awaits_opening", UNSET)
        # Null means the same as the default, but counts as unused, so it does not shut
        # out the previous release.
        names = filter(upgrade.is_unknown_to_previous_release, self.__struct_fields__)
        for name in names:
            if (value := getattr(self, name)) is not UNSET and not (
                upgrade.omit_newer_defaults({name: msgspec.to_builtins(value)})
            ):
                force_setattr(self, name, None)


class ProposeSettings(Arguments, frozen=True):
    """Facts about a new shop.

    :ivar country: The shop's country. It defaults to that of ``timezone``.
    :ivar timezone: The owner's time zone. It is proposed if it is in the country.
    :ivar has_prices: Whether products have prices that must keep their meaning.
    """

    country: Country | None = None
    timezone: TimeZone | None = None
    has_prices: Flag = False


class CompareFileSettings(Arguments, frozen=True):
    """Reports the settings in the configuration file of the named process."""

    process: str
    from_file: Settings


class FileDifferences(msgspec.Struct, frozen=True):
    """The differences between one process's ``[shop]`` section and the others'.

    :ivar keys: The settings for which another process has another value.
    :ivar processes: The processes whose values differ. Each is named by its host, and
        by its first replica or its port.
    """

    keys: tuple[str, ...]
    processes: tuple[str, ...]


GET_SETTINGS: Final = Call(
    "get_settings",
    NoArguments,
    "staff",
    "Get the shop's settings and their `version`. The version is 0 until the first"
    " save",
    Settings,
    http="GET /settings",
    right="settings",
    group="inventory",
)

CHANGE_SETTINGS: Final = Call(
    "change_settings",
    ChangeSettings,
    "staff",
    "Change some of the shop's settings. An omitted setting keeps its value, and null"
    " restores its default. A list is replaced as a whole. An invalid value is a"
    " `bad_request`, whose `details.field` is a path such as `tax_rates.0.rate`. If"
    " you change `street`, `iban` or `account_holder`, also update `address` or the"
    " bank transfer's `instructions`. Quotes and orders use the new settings at once,"
    " but `get_shop` and carts' totals can lag by a fraction of a second",
    Settings,
    http="PATCH /settings",
    errors=("conflict", "too_large"),
    right="settings",
    group="inventory",
    command=SaveSettings,
)

PROPOSE_SETTINGS: Final = Call(
    "propose_settings",
    ProposeSettings,
    "staff",
    "Propose the currency, time zone and language of a new shop, and whether its prices"
    " include tax. Values from the configuration file are kept. Nothing is saved",
    SettingsProposal,
    http="GET /settings/proposal",
    right="settings",
    group="router",
)

LIST_LANGUAGES: Final = Call(
    "list_languages",
    NoArguments,
    "anyone",
    "List the languages that the shop has translations for",
    Languages,
    http="GET /languages",
    group="router",
)


WATCH_SETTINGS: Final = Call(
    "watch_settings", NoArguments, "replica", group="inventory"
)

COMPARE_FILE_SETTINGS: Final = Call(
    "compare_file_settings",
    CompareFileSettings,
    "replica",
    response=FileDifferences,
    group="directory",
)

CALLS: Final = (
    GET_SETTINGS,
    CHANGE_SETTINGS,
    PROPOSE_SETTINGS,
    LIST_LANGUAGES,
    WATCH_SETTINGS,
    COMPARE_FILE_SETTINGS,
)
