"""Builds the API, the state machines and the request handlers from the features.

Read in this order::

    features.py            the list of all features
    feature.py             the description of one feature
    definitions.py         the registry of calls
    machines.py            the three state machines
    shard_handlers.py      the handlers of a shard
    inventory_handlers.py  the handlers of the inventory
    directory_handlers.py  the handlers of a balancer
    router.py              routes every public call at a balancer
    rate_limits.py         the configured limits on calls per minute
    purchase_steps.py      the calls whose failures are reported as a problem
    shop_info.py           the call get_shop
    shop_info_routes.py    serves get_shop
    witnesses.py           asks the other groups whether a group once had data
"""
