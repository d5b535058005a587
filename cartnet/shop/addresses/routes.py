"""A balancer's routes for countries and their address forms."""

from cartnet.shop.addresses import calls, countries
from cartnet.shop.addresses.model import AddressForm, Countries
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.routing.routes import Routes


class AddressRoutes:
    """Serves the address calls locally, from the data of google-i18n-address."""

    def __init__(self, routes: Routes) -> None:
        routes.add(calls.LIST_COUNTRIES, self._list_countries)
        routes.add(calls.GET_ADDRESS_FORM, self._get_form)

    async def _list_countries(self, _: RequestContext) -> Countries:
        return countries.list_countries()

    async def _get_form(
        self, context: RequestContext[calls.GetAddressFormArgs]
    ) -> AddressForm:
        return countries.address_form(context.args.country)
