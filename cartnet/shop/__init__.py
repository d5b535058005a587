"""The shop: one package for each feature, and two packages that assemble them.

Read in this order::

    accounts/       accounts, sessions, passwords and staff rights
    shards/         the shard map, and a client for each shard
    catalogue/      items, stock, and spreadsheet imports
    pictures/       product pictures and their thumbnails
    search/         search and listing, from an index of the catalogue
    carts/          shopping carts
    settings/       the shop's settings
    pages/          the shop's own pages, such as its terms
    addresses/      postal addresses
    discounts/      discount codes
    pricing/        totals, shipping, tax and currencies
    checkout/       stock allocation and the checkout saga
    orders/         orders, fulfilment and the order feed
    payments/       card payments, and payments that match no order
    refunds/        partial refunds
    overview/       the owner's overview of sales, open orders and low stock
    notifications/  webhooks and mail
    customers/      x
    sessions/       x
    routing/        x
    assembly/       x
    machines/       the state machines, assembled from the features
    api/            the call registry, dispatch and routing

The features use the same file names, where they need them:

- ``calls.py``: the API calls and their arguments.
- ``commands.py``: the commands that go into the replicated log.
- ``tables.py``: the stored rows.
- ``results.py``: the results of commands and queries, and the API's responses.
- ``rules.py``: applies commands to tables; pure and deterministic.
- ``handlers.py``: handles calls in the group that has the data.
- ``routes.py``: forwards calls from a balancer to that group.
"""
