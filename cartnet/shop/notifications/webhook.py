"""Posts events with the headers and signature of Standard Webhooks 1.0."""

import base64
import hashlib
import hmac
import re
from collections.abc import Callable, Mapping
from typing import Any, Final, override
from urllib.parse import unquote_to_bytes

import msgspec
import treq
from twisted.internet.defer import CancelledError
from twisted.internet.protocol import Protocol
from twisted.web.client import Agent, HTTPConnectionPool

import cartnet
from cartnet.base.escapes import describe_error
from cartnet.base.http_failures import retry_after_seconds, unwrap_error
from cartnet.base.limits import DELIVERY_CONNECT_SECONDS_MAX
from cartnet.base.private_networks import PrivateAddress, PublicOnlyReactor
from cartnet.config.notifications import PREFIX, Webhook
from cartnet.shop.notifications.errors import SubscriberGone, Undelivered
from cartnet.shop.orders.feed import FeedEvent

_USERINFO: Final = re.compile(r"(?<=://)([^/?#]*)@")


class WebhookSubscriber:
    """Posts events to a URL. Any 2xx response acknowledges an event.

    Redirects are not followed.

    :param wall: returns the Unix time in seconds.
    """

    def __init__(
        self, webhook: Webhook, reactor: Any, wall: Callable[[], float]
    ) -> None:
        self.name = f"{PREFIX}{webhook.name}"
        self._webhook = webhook
        self._reactor = reactor
        self._wall = wall

    async def send(self, event: FeedEvent) -> None:
        """Post an event. This raises the same errors as :func:`deliver`."""
        body, webhook = msgspec.json.encode(event), self._webhook
        headers = signature_headers(webhook.secret, event.cursor, self._wall(), body)
        await deliver(self._reactor, webhook.url, body, headers, self._wall)


async def deliver(
    reactor: Any,
    url: str,
    body: bytes,
    headers: Mapping[str, str],
    wall: Callable[[], float],
) -> None:
    """Post an event's body to a webhook.

    :raises SubscriberGone: if the response has the status 410.
    :raises Undelivered: if there is no response, or it has any other status than 2xx.
    """
    response = await _request(reactor, url, body, headers)
    if 200 <= response.code < 300:
        return
    reason = f"it answers with status {response.code}"
    if response.code == 410:
        raise SubscriberGone(reason)
    header = response.headers.getRawHeaders(b"Retry-After", [b""])[0]
    seconds = retry_after_seconds(header.decode("latin-1").strip(), wall())
    if seconds > 0:
        reason += " and asks for a pause (Retry-After)"
    raise Undelivered(reason, retry_after=seconds)


async def post(
    reactor: Any,
    url: str,
    body: bytes,
    headers: Mapping[str, str],
    *,
    allow_private: bool,
) -> int:
    """Post JSON to a URL that an outsider has chosen, and return the response's status.

    :raises Undelivered: if there is no response.
    """
    network = reactor if allow_private else PublicOnlyReactor(reactor)
    return int((await _request(network, url, body, headers)).code)


async def _request(
    reactor: Any, url: str, body: bytes, headers: Mapping[str, str]
) -> Any:
    url, sent = split_credentials(url)
    sent["Content-Type"] = "application/json"
    sent["User-Agent"] = f"cartnet/{cartnet.__version__}"
    sent.update(headers.items())
    pool = HTTPConnectionPool(reactor, persistent=False)
    agent = Agent(reactor, connectTimeout=DELIVERY_CONNECT_SECONDS_MAX, pool=pool)
    try:
        response = await treq.client.HTTPClient(agent).post(
            url, data=body, headers=sent, allow_redirects=False
        )
    except ValueError:
        # The error would quote part of the URL, which may be a password.
        raise Undelivered(
            "its url is not valid; percent-encode / ? and # in a password"
        ) from None
    except PrivateAddress:
        raise Undelivered(
            "its address is private; to allow that, set [console] private_webhooks"
        ) from None
    except Exception as error:
        # Errors of name resolution, sockets, TLS and HTTP have no common base.
        cause = unwrap_error(error)
        if isinstance(cause, CancelledError):
            raise cause from None
        raise Undelivered(describe_error(cause)) from None
    response.original.deliverBody(_DiscardBody())
    return response


def split_credentials(url: str) -> tuple[str, dict[bytes | str, bytes | str]]:
    """Move ``user:password@`` from a URL into a header for Basic authentication."""
    match = _USERINFO.match(url, url.index("://") + 3)
    if match is None:
        return url, {}
    user, _, password = match[1].partition(":")
    credentials = base64.b64encode(unquote_to_bytes(f"{user}:{password}"))
    bare = url[: match.start()] + url[match.end() :]
    return bare, {"Authorization": b"Basic " + credentials}


def signature_headers(
    secret: bytes, name: str, time: float, body: bytes
) -> dict[str, str]:
    """Return the headers that let a subscriber verify a body's sender and time."""
    content = f"{name}.{int(time)}.".encode() + body
    signature = base64.b64encode(hmac.digest(secret, content, hashlib.sha256)).decode()
    return {
        "webhook-id": name,
        "webhook-timestamp": str(int(time)),
        "webhook-signature": f"v1,{signature}",
    }


class _DiscardBody(Protocol):
    """Closes the connection without reading the body, since only the status matters."""

    @override
    def connectionMade(self) -> None:
        assert self.transport is not None
        self.transport.loseConnection()
