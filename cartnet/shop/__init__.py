"""The shop: one folder for each feature, and the two that put the features together.

Read in this order::

    accounts/       accounts, sessions, passwords and staff rights
    catalogue/      items, stock, and spreadsheet imports
    carts/          shopping carts
    pricing/        currencies and cart prices
    checkout/       stock allocation, order totals, and the checkout saga
    orders/         orders, fulfilment and the order feed
    notifications/  webhooks and mail
    machines/       the state machines, assembled from the features
    api/            call definitions, dispatch and routing

The features use the same file names: ``rules.py`` is the pure part of a state machine,
``handlers.py`` answers calls in the group that has the data, and ``routes.py`` forwards
them there from a balancer.
"""
