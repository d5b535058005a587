"""Adapts the previous release to the simulator.

The simulator handles an old replica exactly like a current one, and the type checker
cannot see the difference. If you rename something that the simulator uses on a replica,
map the new name to the old one here.
"""

from collections.abc import Callable, Mapping
from dataclasses import fields, replace
from typing import Any

import msgspec
from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.base import stripe_api
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.logs.loggers import Logs
from cartnet.config.shop import ShopConfig
from cartnet.replication.client.group import GroupClient
from cartnet.replication.raft import messages
from cartnet.replication.raft.messages import PeerMessage
from cartnet.replication.replica.replica import Replica
from cartnet.replication.rpc.raft_messages import encode_message
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.syncs import SyncFailed
from cartnet.shop.accounts.passwords import Hasher

Importer = Callable[[str], Any]
"""Imports one of a release's modules by a name such as ``base.errors``."""


class ReleaseAdapter:
    """Builds an old release's replicas and clients, with the current interfaces."""

    def __init__(self, module: Importer) -> None:
        self._module = module
        share_exception(module("base.errors"), "ApiError", ApiError)
        share_exception(module("replication.storage.syncs"), "SyncFailed", SyncFailed)
        share_exception(module("replication.storage.owner"), "StartError", StartError)

    def replica(
        self,
        name: str,
        configuration: str,
        shop: ShopConfig,
        environment: Environment,
        logs: Logs,
        hasher: Hasher,
    ) -> Replica:
        """Build a replica from the text of a configuration file.

        :param shop: a shop configuration whose terms of sale and URL override those in
            the file.
        """
        parsed = self._parse(configuration)
        terms = _copy_fields(shop.terms, self._module("config.shop").Terms)
        parsed = replace(parsed, shop=replace(parsed.shop, terms=terms, url=shop.url))
        plan = self._module("config.placement").ProcessPlan(
            parsed, parsed.topology.names
        )
        if environment.stripe is not None:
            stripe: Any = _OldStripe(environment.stripe, self._module)
            environment = replace(environment, stripe=stripe)
        factory = self._module("server.replicas").ReplicaFactory
        replica: Replica = factory(plan, environment, logs, hasher).make(name)
        decode = self._module("replication.rpc.raft_messages").decode_message
        accept_current_messages(replica, decode)
        return replica

    def clients(
        self, configuration: str, environment: Environment, host: str
    ) -> Mapping[str, GroupClient]:
        """Build a client for each group, from the text of a configuration file."""
        group_clients = self._module("server.clients").group_clients
        return dict(group_clients(self._parse(configuration), environment, host))

    def sync_error(self) -> Exception:
        """Return the exception that reports a failed sync to the old release."""
        syncs = self._module("replication.storage.syncs")
        error: Exception = syncs.SyncFailed("disk I/O error")
        return error

    def _parse(self, configuration: str) -> Any:
        return self._module("config.configuration").parse(configuration, "simulated")


class _OldStripe:
    """Converts the arguments, results and errors of Stripe's API for an old release."""

    def __init__(self, stripe: stripe_api.StripeApi, module: Importer) -> None:
        self._stripe = stripe
        self._old_api = module("base.stripe_api")
        self._old_errors = module("base.errors")
        self.livemode = stripe.livemode
        self.list_problems = stripe.list_problems
        self.list_key_refusals = stripe.list_key_refusals

    def __getattr__(self, method: str) -> Callable[..., Deferred[Any]]:
        def request(*args: Any, **options: Any) -> Deferred[Any]:
            response: Deferred[Any] = getattr(self._stripe, method)(
                *(_convert(each, stripe_api) for each in args), **options
            )
            return response.addCallbacks(
                _convert, self._convert_error, callbackArgs=(self._old_api,)
            )

        return request

    def _convert_error(self, failure: Failure) -> Failure:
        error = failure.value
        if isinstance(error, stripe_api.StripeRefusedError):
            raise self._old_api.StripeRefusedError(str(error), error.code)
        if isinstance(error, stripe_api.StripeUnavailableError):
            raise getattr(self._old_api, type(error).__name__)(error.failure)
        if isinstance(error, ApiError):
            raise self._old_errors.ApiError(error.code, error.message)
        return failure


def _convert(value: Any, module: Any) -> Any:
    """Convert a struct, or a list of them, to the class of that name in ``module``."""
    if isinstance(value, list):
        return [_convert(each, module) for each in value]
    if isinstance(value, msgspec.Struct):
        target = getattr(module, type(value).__name__)
        return msgspec.convert(msgspec.to_builtins(value), target)
    return value


def _copy_fields(value: Any, target: Any) -> Any:
    """Build the dataclass ``target`` from the attributes of ``value``."""
    return target(**{each.name: getattr(value, each.name) for each in fields(target)})


def share_exception(module: Any, name: str, current: type[Exception]) -> None:
    """Make an old exception class a subclass of its current equivalent.

    Call this before other modules of the old release import the class by name.
    """
    setattr(module, name, type(name, (getattr(module, name), current), {}))


def accept_current_messages(replica: Replica, decode: Callable[[bytes], Any]) -> None:
    """Make an old replica accept the current Raft message classes, which the simulator
    uses when it replays messages.

    :param decode: the old release's decoder of Raft messages.
    """
    deliver = replica.on_peer_message

    def on_peer_message(sender: str, message: PeerMessage) -> None:
        if type(message).__module__ == messages.__name__:
            message = decode(encode_message(message))
        deliver(sender, message)

    replica.on_peer_message = on_peer_message  # type: ignore[method-assign]
