"""The shop: its features, what they build on, and the package that assembles them.

A package imports only those above it in this list, except that ``checkout``,
``orders``, ``payments`` and ``refunds`` use each other. Read in this order::

    machines/       the building blocks of commands and rules
    sessions/       sessions, the kinds of user, and staff rights
    api/            the building blocks of calls and handlers
    shards/         the shard map, and a client for each shard
    routing/        the building blocks of routes
    addresses/      postal and e-mail addresses
    carts/          shopping carts
    discounts/      discount codes
    pages/          the shop's own pages, such as its terms
    pictures/       product pictures and their thumbnails
    settings/       the shop's settings
    jobs/           the building blocks of background jobs
    accounts/       accounts, logins, passwords and staff
    tax_table/      tax rates by postcode
    catalogue/      items, stock and imports
    search/         search and listing, from an index of the catalogue
    sales/          dated sales
    picture_copies/ uploaded copies of the pictures that items linked to
    redirects/      redirects from the addresses of an earlier shop
    pricing/        totals, shipping, tax and currencies
    documents/      invoices and credit notes
    checkout/       stock allocation and the checkout saga
    orders/         orders, fulfilment and the order feed
    payments/       card payments, and payments that match no order
    refunds/        partial refunds
    staff_orders/   orders that staff enter
    customers/      changes to an account that also concern its orders
    order_index/    the index in which an exact value finds its orders
    order_numbers/  lets staff raise the next order number
    order_lists/    numbered pages of all shards' orders, for programs that poll
    buyers/         the email addresses that have ordered, and what they spent
    overview/       the owner's overview of sales, open orders and low stock
    notifications/  webhooks and mail
    restores/       the review of unpaid and unshipped orders after a restore
    product_ids/    integer ids and times of modification, for connected apps
    books/          document numbering, the journal and the tax report
    webhooks/       webhooks that are managed through the API
    withdrawals/    customers' statements that they withdraw from a contract
    assembly/       the list of features, and everything that is built from it

The features use the same file names, where they need them:

- ``calls.py``: the API calls and their arguments.
- ``commands.py``: the commands that go into the replicated log.
- ``tables.py``: the stored rows.
- ``results.py``: the results of commands and queries, and the API's responses.
- ``rules.py``: applies commands to tables; pure and deterministic.
- ``machine.py``: lists the tables, and passes each command to its rule.
- ``handlers.py``: handles calls in the group that has the data.
- ``routes.py``: forwards calls from a balancer to that group.
"""
