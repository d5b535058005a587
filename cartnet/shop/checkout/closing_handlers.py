"""The inventory group's handler that checks a trial link."""

from cartnet.replication.objects.group import time_at
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.checkout import calls, closing
from cartnet.shop.sessions.tokens import hash_token


class ClosingHandlers:
    """Handles ``check_trial_link``."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.CHECK_TRIAL_LINK, self._check_link)

    async def _check_link(
        self, context: RequestContext[calls.CheckTrialLinkArgs]
    ) -> calls.TrialLinkStatus:
        digest, now = hash_token(context.args.trial), self._dispatcher.store.now()
        seconds = await self._dispatcher.read(
            context,
            lambda tables: closing.seconds_left(tables, time_at(tables, now), digest),
        )
        return calls.TrialLinkStatus(seconds)
