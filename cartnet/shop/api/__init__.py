"""The definitions of all calls, and the code that dispatches and routes them.

Read in this order::

    definitions.py         every call, defined once
    call.py                the type of a definition, and argument checking
    field_types.py         the types and bounds of argument values
    arguments.py           the arguments of each call
    responses.py           the responses that differ from a machine's result
    admin_commands.py      the commands of the admin line
    capabilities.py        advertises new arguments during an upgrade
    shop_info.py           the response to get_shop
    request_context.py     a decoded request with its caller and deadline
    dispatcher.py          passes a request to its handler
    shard_handlers.py      the calls of a shard, including carts and checkout
    inventory_handlers.py  the calls of the inventory
    directory_handlers.py  the calls of a balancer
    leader_tasks.py        background tasks of a group's leader
    router.py              routes every public call at a balancer
    forwarder.py           forwards a request to the group of its session
    missing_shards.py      detects shards that the configuration lacks
    audit.py               writes calls to the audit log
    rate_limits.py         the configured limits on calls per minute
    throttle.py            delays repeated logins and registrations
    session_watch.py       ends a watch when its session ends
    poller.py              polls for changes on behalf of a feed's subscribers
    shared_read.py         shares one read among concurrent callers
"""
