"""The liveness, readiness and metrics endpoints."""

from collections.abc import Awaitable, Mapping
from hmac import compare_digest
from typing import Final, Protocol
from urllib.parse import parse_qs

import msgspec

from cartnet.base.errors import ApiError
from cartnet.replication.cluster.address import is_loopback
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.cookies import is_loopback_host
from cartnet.web.http.requests import HttpCaller, bearer, header, is_proxied
from cartnet.web.http.responses import respond
from cartnet.web.monitoring.metrics import CONTENT_TYPE, ConsoleMetrics
from cartnet.web.report import ClusterReport, OutageCause

_OUTAGE_TEXTS: Final[dict[OutageCause, str]] = {
    "no leader": "groups without a leader",
    "out of reach": "groups whose leader this console cannot reach",
    "stopped": "groups that have stopped and need repair",
}


class ReportSource(Protocol):
    """The interface of ``ClusterObserver`` that the endpoints use."""

    def report(self) -> Awaitable[ClusterReport]: ...


class MonitoringEndpoints:
    """The handlers of ``/healthz``, ``/readyz`` and ``/metrics``.

    :ivar stopping: the process is shutting down, so ``/readyz`` fails.
    :ivar metrics_token: the token that lets other machines read ``/metrics``.
    """

    def __init__(
        self, reporter: ReportSource, metrics: ConsoleMetrics, metrics_token: str | None
    ) -> None:
        self.stopping = False
        self.metrics_token = metrics_token
        self._reporter = reporter
        self._metrics = metrics

    async def healthz(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        return respond(request, msgspec.json.encode({"status": "ok"}))

    async def readyz(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Serve ``/readyz``, which checks that every group is ready.

        With ``?scope=host``, it checks only that this host can take orders.
        """
        is_host_scope = _is_host_scope(request)
        if self.stopping:
            raise ApiError("unavailable", "this console is stopping")
        report = await self._reporter.report()
        unused = {shard.name for shard in report.shards if not shard.in_use}
        unavailable = {
            group.name: group.silence
            for group in report.groups
            if group.silence and group.name not in unused
        }
        if is_host_scope and _can_sell(report, unused):
            unavailable = {}
        if unavailable or report.not_ready:
            messages = [
                f"{text}: {', '.join(names)}"
                for cause, text in _OUTAGE_TEXTS.items()
                if (
                    names := [
                        name for name in unavailable if unavailable[name] == cause
                    ]
                )
            ]
            details: dict[str, object] = {
                "groups": [*unavailable],
                "causes": unavailable,
            }
            if report.not_ready:
                details["reasons"] = report.not_ready
            raise ApiError(
                "unavailable", "; ".join([*messages, *report.not_ready]), details
            )
        return respond(request, msgspec.json.encode({"status": "ready"}))

    async def metrics(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        if not _is_local(request):
            token, given = self.metrics_token, bearer(request) or ""
            if token is None or not compare_digest(given.encode(), token.encode()):
                raise ApiError(
                    "unauthenticated",
                    "/metrics needs the header Authorization: Bearer with the "
                    "configured metrics_token, unless it is requested "
                    "directly from this machine as 127.0.0.1 or localhost",
                )
        body = self._metrics.exposition(await self._reporter.report())
        return respond(request, body, 200, {"Content-Type": CONTENT_TYPE})


def _is_host_scope(request: HttpRequest) -> bool:
    # Other parameters are ignored, because some health checkers add their own.
    query = request.uri.decode("latin-1").partition("?")[2]
    scopes = parse_qs(query).get("scope", [])
    if any(scope != "host" for scope in scopes):
        raise ApiError(
            "bad_request", "the parameter 'scope' must be 'host', or be left out"
        )
    return bool(scopes)


def _can_sell(report: ClusterReport, unused_shards: set[str]) -> bool:
    """Return whether the inventory and at least one shard respond.

    Guests and logged-in customers do not need the balancers' group. On PostgreSQL, the
    report lists no inventory and no shards, so the result is False.
    """
    return {"inventory", "shard"} <= {
        group.kind
        for group in report.groups
        if not group.silence and group.name not in unused_shards
    }


def _is_local(request: HttpRequest) -> bool:
    """Return whether the request comes directly from a program on this machine.

    A loopback source address is not enough, for two reasons. A page from another site
    can reach this server through a local browser (DNS rebinding), which the ``Host``
    header reveals. A local proxy also forwards remote visitors from a loopback address.
    """
    return (
        is_loopback(HttpCaller(request).address)
        and is_loopback_host(header(request, "Host"))
        and not is_proxied(request)
    )
