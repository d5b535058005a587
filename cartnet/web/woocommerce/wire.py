"""The requests, parameters, pages and errors that WooCommerce's resources share."""

import re
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any, Final, NamedTuple
from urllib.parse import parse_qsl
from zoneinfo import ZoneInfo

from cartnet.base.currencies import Currency
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts.apps.machine import APP_REFUSALS_MAX, App
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.sender import send
from cartnet.shop.settings.model import Settings
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.errors import status_of

PREFIX: Final = "/wp-json/wc/v3"

WOOCOMMERCE_VERSION: Final = "10.0.2"
"""The release of WooCommerce that this API follows."""

APP_ENTRIES_MAX: Final = 100
"""The most entries in a page or a batch of WooCommerce's API."""

KEY_PARAMETERS: Final = ("consumer_key", "consumer_secret")

_OVERLAP_SECONDS: Final = 30
"""A period starts this much earlier than asked, as changes can commit out of order."""

_OFFSET_MAX: Final = 10**9
_INTEGER: Final = re.compile(r"(-?[0-9]{1,15})(\.0*)?")
_FLAGS: Final = {"true": True, "1": True, "false": False, "0": False}

type Handler = Callable[[AppRequest], Awaitable[object]]


class WooError(Exception):
    """An error with the status and the code that WooCommerce's clients expect."""

    def __init__(self, status: int, code: str, message: str) -> None:
        super().__init__(message)
        self.status = status
        self.message = message
        self.body = {"code": code, "message": message, "data": {"status": status}}

    @classmethod
    def of(cls, error: WooError | ApiError) -> WooError:
        """Translate an error of the shop. Clients retry after the status 503."""
        if isinstance(error, WooError):
            return error
        status = 503 if error.code == "timeout" else status_of(error)
        return cls(status, f"woocommerce_rest_{error.code}", error.message)


def invalid(message: str) -> WooError:
    return WooError(400, "rest_invalid_param", message)


def to_integer(name: str, value: object) -> int:
    """Read a whole number, which clients may also send as text, such as "12.00"."""
    if found := _INTEGER.fullmatch(str(value)):
        return int(found[1])
    raise invalid(f"{name} must be a whole number.")


def to_flag(name: str, value: object) -> bool:
    """Read a boolean, which clients may also send as text or as a number."""
    if (flag := _FLAGS.get(str(value).lower())) is None:
        raise invalid(f"{name} must be true or false.")
    return flag


def is_control_parameter(name: str) -> bool:
    """Return whether a name steers a request, instead of naming a value to write."""
    return name in ("id", "context") or name.startswith(("_", "oauth_"))


def is_changed(written: object, current: object) -> bool:
    """Return whether a written value differs. Missing and null keys keep theirs."""
    if isinstance(written, list) and isinstance(current, list | tuple):
        return len(written) != len(current) or any(
            map(is_changed, written, current, strict=False)
        )
    if isinstance(written, dict) and isinstance(current, dict):
        return any(
            is_changed(written.get(key), each) for key, each in current.items()
        ) or (written.keys().isdisjoint(current) and any(written.values()))
    if written is None or not (written or current):
        return False
    if isinstance(current, int) and isinstance(written, str):
        return written.lower() != str(current).lower()
    return written != current


class Site(NamedTuple):
    """The shop's address, without a trailing slash, and its settings."""

    url: str
    settings: Settings

    @property
    def timezone(self) -> ZoneInfo:
        return ZoneInfo(self.settings.timezone)

    @property
    def currency(self) -> Currency:
        return Currency(self.settings.currency, self.settings.decimals)


def dates(name: str, at: int | None, site: Site) -> dict[str, str | None]:
    """Return a time as two fields: in the shop's time zone, and in UTC."""
    zones = {name: site.timezone, f"{name}_gmt": UTC}
    if at is None:
        return dict.fromkeys(zones)
    return {
        field: datetime.fromtimestamp(at, zone).strftime("%Y-%m-%dT%H:%M:%S")
        for field, zone in zones.items()
    }


def links(site: Site, collection: str, entry: int) -> dict[str, object]:
    """Return the field ``_links`` of an entry in a collection."""
    url = f"{site.url}{PREFIX}/{collection}"
    urls = {"self": f"{url}/{entry}", "collection": url}
    return {"_links": {name: [{"href": each}] for name, each in urls.items()}}


class Page(NamedTuple):
    """One page of a list, and the length of the whole list."""

    entries: Sequence[object]
    total: int


class Query:
    """A request's query parameters. Empty ones count as missing, and so do keys."""

    def __init__(self, query: str, timezone: ZoneInfo) -> None:
        self.pairs = [
            pair for pair in parse_qsl(query) if pair[0] not in KEY_PARAMETERS
        ]
        self._timezone = timezone
        self._values: dict[str, list[str]] = {}
        for name, value in self.pairs:
            self._values.setdefault(name.partition("[")[0], []).append(value)

    def text(self, name: str) -> str | None:
        return self._values[name][-1] if name in self._values else None

    def integer(self, name: str) -> int | None:
        return to_integer(name, text) if (text := self.text(name)) else None

    def flag(self, name: str) -> bool | None:
        return to_flag(name, text) if (text := self.text(name)) else None

    def choice(self, name: str, choices: Collection[str], default: str) -> str:
        if (value := self.text(name) or default) not in choices:
            raise invalid(f"{name} must be one of: {', '.join(choices)}.")
        return value

    def values(self, name: str) -> tuple[str, ...]:
        """Return a list that was sent as ``x=a,b``, ``x[]=a`` or ``x[0]=a``."""
        parts = ",".join(self._values.get(name, ())).split(",")
        return tuple(dict.fromkeys(filter(None, map(str.strip, parts))))

    def integers(self, name: str) -> tuple[int, ...]:
        return tuple(to_integer(name, each) for each in self.values(name))

    def time(self, name: str) -> int | None:
        """Return a time in seconds since 1970.

        When the clocks change, a local time has two readings. The one that widens the
        filter is chosen, so that a client misses nothing.
        """
        if (text := self.text(name)) is None:
            return None
        with suppress(ValueError, OverflowError):
            # An offset's plus sign arrives as a space unless the client encodes it.
            moment = datetime.fromisoformat(text[:11] + text[11:].replace(" ", "+"))
            default = UTC if self.flag("dates_are_gmt") else self._timezone
            moment = moment.replace(tzinfo=moment.tzinfo or default)
            readings = [int(moment.replace(fold=fold).timestamp()) for fold in (0, 1)]
            return max(0, max(readings) if name.endswith("before") else min(readings))
        raise invalid(f"{name} must be a time such as 2026-01-31T09:30:00.")

    def start_with_overlap(self, name: str) -> int | None:
        """Return a :meth:`time`, moved back so that successive polls overlap."""
        time = self.time(name)
        return None if time is None else max(0, time - _OVERLAP_SECONDS)

    @property
    def limit(self) -> int:
        return self._bounded("per_page", 10, 1, APP_ENTRIES_MAX)

    @property
    def offset(self) -> int:
        page = self._bounded("page", 1, 1, _OFFSET_MAX // APP_ENTRIES_MAX)
        return self._bounded("offset", 0, 0, _OFFSET_MAX) or (page - 1) * self.limit

    def page(self, entries: Sequence[object]) -> Page:
        """Cut the requested page out of a whole list."""
        return Page(entries[self.offset : self.offset + self.limit], len(entries))

    def _bounded(self, name: str, default: int, least: int, most: int) -> int:
        value = to_integer(name, self.text(name) or default)
        if not least <= value <= most:
            raise invalid(f"{name} must be between {least} and {most}.")
        return value


@dataclass(frozen=True)
class AppRequest:
    """A request whose key and scope have been checked.

    :ivar path: The numbers in the path, by the names in the route's pattern.
    :ivar refused: The errors of a batch's entries, which are shown to the owner.
    :ivar ignored: The messages of :meth:`ignore`.
    """

    app: App
    shop: ShopClient
    inventory: Client
    environment: Environment
    site: Site
    path: Mapping[str, int]
    query: Query
    body: Mapping[str, Any]
    refused: list[WooError]
    ignored: list[str]

    def ignore(self, message: str) -> None:
        """Tell the owner about a part of the request that has no effect.

        Equal messages are listed once, so leave out the ids of orders and products.
        """
        self.ignored.append(message)

    def ignore_other_fields(
        self, noun: str, current: Mapping[str, Any], known: Collection[str]
    ) -> None:
        """Call :meth:`ignore` for each field that the body would change in vain.

        :param noun: The kind of entry, in the plural, such as "orders".
        :param current: The entry before the request, as the app would read it.
        :param known: The fields that the handler applies, and those that are read-only
            in WooCommerce too, and therefore differ in an outdated copy.
        """
        listed: set[str] = set()
        for name, value in self.body.items():
            if len(listed) == APP_REFUSALS_MAX:
                return  # No more are kept.
            if name in known or is_control_parameter(name):
                continue
            if is_changed(value, current.get(name)):
                listed.add(name[:60])
                self.ignore(f"The field {name[:60]} of {noun} was ignored.")

    async def send[T](self, call: BoundCall[T]) -> T:
        """Send a public call with the app's rights."""
        return await self.shop.send_once(call)

    async def ask_inventory[T](self, call: BoundCall[T]) -> T:
        """Send an internal call, which must be safe to repeat, to the inventory."""
        return await send(self.inventory.call, call, resend=True)


class Route(NamedTuple):
    """A method and path of the API. A PUT route also accepts POST and PATCH.

    :ivar pattern: The path below ``PREFIX``, such as ``orders/{id}``, or a whole path
        that starts with ``/wp-json``. A placeholder matches a number.
    :ivar handler: Returns a :class:`Page`, or else the response's JSON value.
    :ivar unsupported: WooCommerce's filters that are refused, because ignoring them
        would list the wrong entries.
    """

    method: str
    pattern: str
    handler: Handler
    unsupported: Collection[str] = ()


async def run_batch(
    request: AppRequest, update: Handler, create: Handler | None = None
) -> dict[str, list[object]]:
    """Run each entry of a batch as a request of its own, which can fail separately."""
    handlers = {"create": create, "update": update, "delete": None}
    batch = {verb: request.body[verb] for verb in handlers if request.body.get(verb)}
    if not all(isinstance(entries, list) for entries in batch.values()):
        raise invalid("create, update and delete must be lists.")
    if sum(map(len, batch.values())) > APP_ENTRIES_MAX:
        message = f"A batch can have at most {APP_ENTRIES_MAX} entries."
        raise WooError(413, "woocommerce_rest_request_entity_too_large", message)

    async def run(verb: str, entry: object) -> object:
        body = entry if isinstance(entry, dict) else {"id": entry}
        number, ignored_before = 0, len(request.ignored)
        try:
            if verb != "create":
                number = to_integer("id", body.get("id"))
            if (handler := handlers[verb]) is None:
                raise invalid(f"Apps cannot {verb} these entries.")
            path = {**request.path, "id": number}
            return await handler(replace(request, path=path, body=body))
        except (WooError, ApiError) as cause:
            error = WooError.of(cause)
            if error.status == 503:
                raise  # Clients repeat a failed request, but not a failed entry.
            request.refused.append(error)
            del request.ignored[ignored_before:]
            return {"id": number, "error": error.body}

    results = {}
    for verb, entries in batch.items():
        results[verb] = [await run(verb, entry) for entry in entries]
    return results
