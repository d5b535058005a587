"""Opens the admin or console port from a Twisted endpoint string."""

from typing import Any, Final

from twisted.internet.endpoints import serverFromString
from twisted.internet.error import CannotListenError
from twisted.internet.interfaces import IListeningPort, IProtocolFactory
from twisted.python.failure import Failure

from cartnet.base.limits import BACKLOG_CONNECTIONS_MAX
from cartnet.replication.cluster.endpoint_strings import parse_endpoint, with_backlog
from cartnet.replication.storage.owner import StartError
lazy from cartnet.replication.rpc.tls.server_port import ReloadingTlsFactory

_PLAIN_HINT: Final = "a Twisted endpoint, such as tcp:8080:interface=127.0.0.1"
_TLS_HINT: Final = (
    "readable PEM files with a key and its certificate, as in "
    "ssl:8443:privateKey=key.pem:certKey=cert.pem"
)


def listen(
    reactor: Any, text: str, factory: IProtocolFactory, name: str
) -> IListeningPort:
    """Listen on an endpoint, synchronously.

    :param text: a server endpoint string.
    :param name: the port's name, which is also its command-line option.
    :raises StartError: the endpoint is invalid or cannot be bound.
    """
    outcome: list[IListeningPort | Failure] = []
    if text.startswith("ssl:"):
        reactor = ReloadingTlsFactory(reactor, text, factory, name)
    # Endpoints are plugins, so a wrong option or a bad file may raise anything.
    try:
        # With Twisted's default backlog of 50, a rush of visitors waits for seconds.
        endpoint = serverFromString(
            reactor, with_backlog(text, BACKLOG_CONNECTIONS_MAX)
        )
        endpoint.listen(factory).addBoth(outcome.append)
    except Exception:
        outcome.append(Failure())
    assert outcome, "an endpoint of this kind listens without waiting"
    if not isinstance(outcome[0], Failure):
        return outcome[0]
    error = outcome[0].value
    if isinstance(error, CannotListenError):
        raise StartError(
            f"cannot open the {name} port {text}: {error.socketError}; stop "
            f"the process that uses it, or set --{name} to another port or to "
            "none"
        )
    hint = _TLS_HINT if parse_endpoint(text).encrypted else _PLAIN_HINT
    raise StartError(
        f"cannot open the {name} port {text}: {_describe_error(error)}; "
        f"expected {hint}, or set --{name} to none"
    )


def _describe_error(error: BaseException | None) -> str:
    if isinstance(error, OSError) and error.filename is not None:
        return f"{error.filename}: {error.strerror}"
    return f"{type(error).__name__}: {error}"
