"""Checkouts and restocks, which span a shard and the inventory.

Read in this order::

    calls.py          the API calls and their arguments
    tables.py         allocations, rejections, restocks and client hashes
    commands.py       the commands of both groups, and the inventory's decisions
    results.py        the results that start a saga, and those of a batch
    units.py          counts the units of an allocation after its swaps
    allocation.py     allocates stock in the inventory's state machine
    text_checks.py    checks personal texts and choices, without logging them
    closing.py        lets only staff and trial orders through in a closed shop
    restocks.py       puts allocated units back into stock
    exchange_restocks.py  restocks an exchange's returned units only once
    machine.py        lists the tables, and passes each command to its rule
    clients.py        remembers which orders came from one client address
    unpaid_limit.py   limits the units that a customer may order without paying
    rejections.py     the errors of a failed checkout
    messages.py       builds the commands that pass between the two groups
    saga.py           the steps of one checkout or restock
    coordinator.py    runs those steps on a shard's leader
    batches.py        sends the allocations of several checkouts as one request
    private_links.py  creates the secret in an order's private link
    recipient.py      builds and checks the recipient of an order
    handlers.py       handles a checkout in a shard
    allocation_handlers.py  handles the saga's calls in the inventory
    closing_handlers.py  checks a trial link in the inventory
    routes.py         forwards a checkout from a balancer
    closing_routes.py  creates trial links, and guards an order's move to the cart
    failures.py       notices when a step of a purchase keeps failing
    stock_corrections.py  helpers for the rules that correct the stock after a restore
    reconciliation.py  those rules for allocations and pending checkouts
"""
