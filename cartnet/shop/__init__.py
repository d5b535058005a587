"""The shop: its features, what they build on, and the package that assembles them.

The packages are grouped by topic. To learn how a feature is built, read ``carts`` and
then ``checkout``. The layers in ``pyproject.toml`` say which package may import which.

Building blocks::

    machines/       the building blocks of commands and rules
    sessions/       sessions, the kinds of user, and staff rights
    api/            the building blocks of calls and handlers
    shards/         the shard map, and a client for each shard
    routing/        the building blocks of routes
    jobs/           the building blocks of background jobs

The shop and its users::

    addresses/      postal and e-mail addresses
    pages/          the shop's own pages, such as its terms
    settings/       the shop's settings
    accounts/       accounts, logins, passwords and staff

Products::

    pictures/       product pictures and their thumbnails
    catalogue/      items, stock and imports
    search/         search and listing, from an index of the catalogue
    redirects/      redirects from the addresses of an earlier shop

Prices::

    discounts/      discount codes
    tax_table/      tax rates by postcode
    sales/          dated sales
    pricing/        totals, shipping, tax and currencies

Buying::

    carts/          shopping carts
    checkout/       stock allocation and the checkout saga
    orders/         orders, fulfilment and order events
    payments/       card payments, and payments that match no order
    refunds/        partial refunds
    swaps/          replaces items of an unshipped order
    staff_orders/   orders that staff enter
    preorders/      lists and releases the orders that wait for goods

Managing orders and customers::

    order_index/    the index in which an exact value finds its orders
    overview/       the owner's overview of revenue, open orders and low stock
    visits/         counts visits, and names the sources of visits and orders
    restores/       the review of unpaid and unshipped orders after a restore
    customers/      changes to an account that also concern its orders
    kept_orders/    adds guests' orders to accounts, on any shard
    buyers/         the email addresses that have ordered, and what they spent
    product_reviews/  buyers' reviews, and products' ratings
    unsubscribes/   voids an email address's marketing consents

Mail and other software::

    notifications/  webhooks and mail
    order_lists/    numbered pages of all shards' orders, for programs that poll
    product_ids/    integer ids and times of modification, for connected apps
    webhooks/       webhooks that are managed through the API
    token_expiry/   warns the owner before an API token expires

Accounting and legal duties::

    documents/      invoices and credit notes
    books/          document numbering, the journal and the tax report
    withdrawals/    customers' statements that they withdraw from a contract

Putting it together::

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
