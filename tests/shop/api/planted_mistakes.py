"""Right and wrong uses of calls, for ``test_typed_calls.py``. This code is never run.

The comment after each mistake is the error code that mypy must report.
"""

from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.routing.routes import Routes
from cartnet.shop.shards import calls
from cartnet.shop.shards.calls import ShardArgs, ShardList, ShardNames


async def correct_sender(client: Client) -> ShardList:
    return await send(client.call, calls.OPEN_SHARD(name="s1"), resend=True)


async def misspelt_call(client: Client) -> None:
    await send(client.call, calls.OPEN_SHRAD(name="s1"), resend=True)  # attr-defined


async def misspelt_argument(client: Client) -> None:
    await send(client.call, calls.OPEN_SHARD(nmae="s1"), resend=True)  # call-arg
    await send(client.call, calls.GET_SHARD_MAP(name="s1"), resend=True)  # call-arg
    await send(client.call, calls.GET_SHARD_MAP(), resent=True)  # call-arg


async def wrong_argument_type(client: Client) -> None:
    await send(client.call, calls.OPEN_SHARD(name=1), resend=True)  # arg-type
    calls.OPEN_SHARD.bind(ShardArgs("s1"))
    calls.OPEN_SHARD.bind(NoArguments())  # arg-type


async def wrong_response_type(client: Client) -> ShardNames:
    return await send(client.call, calls.GET_SHARD_MAP(), resend=True)  # arg-type


def wrong_handler_result(dispatcher: Dispatcher, routes: Routes) -> None:
    async def list_names(context: RequestContext[NoArguments]) -> ShardNames:
        return ShardNames([])

    dispatcher.serve(calls.LIST_SHARDS, list_names)
    dispatcher.serve(calls.GET_SHARD_MAP, list_names)  # arg-type
    routes.add(calls.LIST_SHARDS, list_names)
    routes.add(calls.GET_SHARD_MAP, list_names)  # arg-type


def wrong_query_result() -> None:
    def names(tables: Tables, args: ShardArgs) -> ShardNames:
        return ShardNames([])

    Call("a", ShardArgs, "replica", "", ShardNames, group="any", query=names)
    Call("a", ShardArgs, "replica", "", ShardList, group="any", query=names)  # arg-type
