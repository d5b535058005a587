"""``cartnet sample``: asks the web server to load or remove the sample catalogue."""

from typing import Any, Final

import msgspec

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import OperatorPassword
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.tools.http_client import console_client, run_and_close
from cartnet.web.files.sample.handlers import SAMPLE, SampleStatus

_RESPONSE_SECONDS: Final = 120.0

_TRIAL_NOTE: Final = """\
The shop now has a sale, and samples of shipping, tax and payment on delivery.
The tax rate is made up: 10 % in Germany, and none elsewhere.
The name, logo, colour, home page, menu and footer are samples too.
Before you sell, run `cartnet sample --remove`.
Then replace the other samples under Settings, and check the currency.
Any order without a trial link gets a real invoice number."""

_CLOSED_NOTE: Final = """\
The sample's shipping, tax or payment is gone, so the shop is closed now.
Enter your own under Settings, and then open the shop."""


def console_url(configuration: Configuration) -> str:
    """Return the URL of the web server that is configured for this machine."""
    listen = configuration.console_listen
    endpoint = parse_endpoint(listen) if listen else None
    if endpoint is None or not endpoint.port:
        raise ToolError(
            "[console] listen names no port; name the web server with --url"
        )
    return endpoint.local_url(endpoint.port)


async def run(
    reactor: Any, url: str, password: OperatorPassword, remove: bool, shop: bool
) -> str:
    """Load or remove the sample catalogue, and return a text that says what changed.

    :param shop: whether to add the sample settings and a sale.
    :raises ToolError: if that fails.
    """
    client = console_client(reactor, url, password, _RESPONSE_SECONDS, "never")
    path = f"{SAMPLE}?shop=true" if shop else SAMPLE
    request = client.request("DELETE" if remove else "POST", path)
    status = msgspec.convert(await run_and_close(client, request), SampleStatus)
    text = _describe_items(status, client.transport.address, remove)
    if status.sale_ended:
        text += " and ended their sale"
    if status.closed:
        return f"{text}\n{_CLOSED_NOTE}"
    return f"{text}\n{_TRIAL_NOTE}" if shop else text


def _describe_items(status: SampleStatus, url: str, remove: bool) -> str:
    count = status.removed if remove else status.added
    items = f"{count} sample item{'' if count == 1 else 's'}"
    if remove:
        return f"removed {items}"
    if not count:
        return "the sample catalogue is already loaded"
    replaced = ", which replace the demo items A, B and C" if status.removed else ""
    return f"added {items} (counting variants){replaced}; the shop is at {url}/"
