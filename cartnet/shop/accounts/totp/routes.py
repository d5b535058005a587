"""A balancer's routes for setting up and removing a second factor."""

from typing import Final

import msgspec
import segno

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.client_address import args_with_address
from cartnet.shop.accounts.totp import calls
from cartnet.shop.accounts.totp.codes import provisioning_uri
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache

_ISSUER_CHARACTERS: Final = 32  # A longer name makes the QR code hard to scan.


class TotpRoutes:
    """Forwards these calls to the account's group. Only staff can set a factor up."""

    def __init__(self, routes: Routes, settings: SettingsCache) -> None:
        self._routes = routes
        self._settings = settings
        routes.add(calls.BEGIN_TOTP, self._begin)
        routes.add(calls.CONFIRM_TOTP, self._confirm)
        routes.add(calls.DISABLE_TOTP, self._forward)

    async def _begin(self, context: RequestContext) -> calls.TotpSecret:
        username = await self._require_staff(context)
        issuer = (await self._settings.get()).name[:_ISSUER_CHARACTERS]
        secret = msgspec.json.decode(await self._forward(context))["secret"]
        uri = provisioning_uri(secret, username, issuer)
        rows = ["".join(map(str, row)) for row in segno.make_qr(uri).matrix]
        return calls.TotpSecret(secret, uri, rows)

    async def _confirm(self, context: RequestContext) -> msgspec.Raw:
        await self._require_staff(context)
        return await self._forward(context)

    async def _require_staff(self, context: RequestContext) -> str:
        """Return the caller's username, even if their rights are being withheld."""
        session = context.request.session
        caller = await self._routes.rights.find(session, context.deadline)
        if not (caller.rights or caller.withheld):
            raise ApiError("forbidden", "Only staff can set up a second factor.")
        return caller.user

    async def _forward(self, context: RequestContext) -> msgspec.Raw:
        forwarder, args = self._routes.forwarder, args_with_address(context)
        group = forwarder.group_of(context.request)
        return await forwarder.forward(context, group, args, write=True)
