"""The liveness, readiness and metrics endpoints."""

from __future__ import annotations

from hmac import compare_digest
from typing import TYPE_CHECKING, Final, Protocol

import msgspec

from cartnet.base.errors import Refused
from cartnet.replication.cluster.address import is_loopback
from cartnet.web.http.cookies import names_loopback
from cartnet.web.http.requests import Visitor, bearer, header, is_proxied
from cartnet.web.http.responses import respond
from cartnet.web.monitoring.metrics import CONTENT_TYPE

if TYPE_CHECKING:
    from collections.abc import Awaitable, Mapping

    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.monitoring.metrics import Meters
    from cartnet.web.monitoring.report import ClusterReport, Silence


_SILENCES: Final[dict[Silence, str]] = {
    "no leader": "without a leader",
    "out of reach": "with a leader that cannot be reached from here",
    "stopped": "stopped until an operator has repaired them",
}


class Reporter(Protocol):
    """The interface of ``ClusterObserver`` that the endpoints use."""

    def report(self) -> Awaitable[ClusterReport]: ...


class Monitors:
    """The handlers of ``/healthz``, ``/readyz`` and ``/metrics``.

    :ivar stopping: the process is shutting down, so ``/readyz`` fails.
    :ivar metrics_token: the token that lets other machines read ``/metrics``.
    """

    def __init__(
        self, reporter: Reporter, meters: Meters, metrics_token: str | None
    ) -> None:
        self.stopping = False
        self.metrics_token = metrics_token
        self._reporter = reporter
        self._meters = meters

    async def healthz(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        return respond(request, msgspec.json.encode({"status": "ok"}))

    async def readyz(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        if self.stopping:
            raise Refused("unavailable", "this console is stopping")
        report = await self._reporter.report()
        silent = {group.name: group.silence for group in report.groups if group.silence}
        if silent or report.not_ready:
            told = [
                f"{text}: {', '.join(names)}"
                for silence, text in _SILENCES.items()
                if (names := [name for name in silent if silent[name] == silence])
            ]
            details: dict[str, object] = {"groups": [*silent], "causes": silent}
            if report.not_ready:
                details["reasons"] = report.not_ready
            raise Refused("unavailable", "; ".join([*told, *report.not_ready]), details)
        return respond(request, msgspec.json.encode({"status": "ready"}))

    async def metrics(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        if not _is_here(request):
            token, given = self.metrics_token, bearer(request) or ""
            if token is None or not compare_digest(given.encode(), token.encode()):
                raise Refused(
                    "unauthenticated",
                    "metrics are for this machine, asked by a Host of 127.0.0.1 or"
                    " localhost and through no proxy; else they need the"
                    " configuration's metrics_token, as Authorization: Bearer",
                )
        body = self._meters.exposition(await self._reporter.report())
        return respond(request, body, 200, {"Content-Type": CONTENT_TYPE})


def _is_here(request: HttpRequest) -> bool:
    """Return whether the request comes directly from a program on this machine.

    A loopback address is not enough. A local browser uses one for any site whose name
    resolves to this machine (DNS rebinding), which the ``Host`` header reveals. A local
    proxy uses one for remote visitors.
    """
    return (
        is_loopback(Visitor(request).address)
        and names_loopback(header(request, "Host"))
        and not is_proxied(request)
    )
