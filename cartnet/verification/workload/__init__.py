"""Simulated customers, the history of their operations, and checks on that history.

The customers use the production client, against either a simulated or a real cluster.

Read in this order::

    scope.py         the accounts and items that a workload may use
    history.py       every operation, with its start, end and outcome
    findings.py      check counters, and the exceptions for failed checks
    load_profile.py  the size and features of a workload
    caller.py        the base client, which retries until it knows the outcome
    device.py        a shopper's device, which runs random operations
    operator.py      the operator, who changes stock and prices
    importer.py      staff who run import jobs, and make the catalogue large
    merchant.py      staff who handle payments, shipping and cancellations
    clerks/          staff who enter orders, and change them after the sale
    reviewer.py      guests who consent and review, and staff who moderate and erase
    owner.py         the owner, who changes settings and discount codes
    offers.py        random selections, categories, tax tables and shipping regions
    marketer.py      a second owner, who runs sales and loads tax tables
    accountant.py    staff who start invoice series, issue invoices and read the books
    choices.py       a shopper's choices at the checkout, and the price quoted for them
    order_reader.py  a reader of the order feed
    watcher.py       subscribers to the whole inventory, and to some items
    cart_page.py     a subscriber to one cart
    prober.py        checks that every group accepts writes once the faults have ended
    workload.py      starts and stops all of these clients
    item_reads.py    the items that a response shows
    stale_reads.py   checks on stale reads
    orders.py        checks on order totals and order lists
    linearizable.py  the linearizability checker
    models.py        sequential models of carts, usernames and the inventory (S5)
"""
