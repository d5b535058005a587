"""Compares the ``[shop]`` sections of all processes, on each balancer.

Each process reports the ``[shop]`` section of its configuration file to the balancers,
because every process can reach them. That includes a process that runs only the web
server, and holds on PostgreSQL too. The reports are kept only in memory, because the
processes repeat them every few seconds.
"""

from typing import Final

from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.settings import calls
from cartnet.shop.settings.calls import FileDifferences
from cartnet.shop.settings.model import Settings

FILE_REPORT_SECONDS: Final = 2.0
"""The pause between a process's reports of its ``[shop]`` section."""

FILE_REMEMBERED_SECONDS: Final = 5 * FILE_REPORT_SECONDS
"""A process that has not reported for this long counts as stopped."""


class FileRegistry:
    """Serves ``compare_file_settings`` on any balancer, whether it leads or not."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._clock = dispatcher.environment.clock
        self._reports: dict[str, tuple[float, Settings]] = {}
        dispatcher.serve(calls.COMPARE_FILE_SETTINGS, self._compare)

    async def _compare(
        self, context: RequestContext[calls.CompareFileSettings]
    ) -> FileDifferences:
        now, own = self._clock.seconds(), context.args.from_file
        self._reports[context.args.process] = (now, own)
        self._reports = {
            process: (at, settings)
            for process, (at, settings) in self._reports.items()
            if now - at < FILE_REMEMBERED_SECONDS
        }
        others = {p: each for p, (_, each) in self._reports.items() if each != own}
        keys = {key for each in others.values() for key in _differing_keys(own, each)}
        return FileDifferences(tuple(sorted(keys)), tuple(sorted(others)))


def _differing_keys(one: Settings, other: Settings) -> list[str]:
    keys = [
        key
        for key in Settings.__struct_fields__
        if getattr(one, key) != getattr(other, key)
    ]
    # A file's decimals usually follow from its currency, so do not report both.
    return [key for key in keys if key != "decimals" or "currency" not in keys]
