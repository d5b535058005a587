"""Mutation tests: small deliberate bugs, each of which the simulator must catch.

They show that the checkers work. A mutant is patched in by a context manager, and the
product has no switch for it. Read in this order::

    mutant.py       defines and applies a mutant
    consensus.py    mutants of Raft: votes, quorums, commits, snapshots, reads
    members.py      mutants of membership changes
    shards.py       mutants of the shard map
    storage.py      mutants of syncing, checksums and recovery
    shop.py         mutants of the state machines: keys, carts, stock, usernames
    catalogue.py    mutants of import jobs, untracked stock and the catalogue's size
    orders.py       mutants of payments, restocking and the order feed
    money.py        mutants of prices, discount codes, refunds and card payments
    offers.py       mutants of dated sales, the tax table, codes' rules and categories
    books.py        mutants of invoices, credit notes and their ledger
    staff_orders.py  mutants of staff orders, once-only codes and the orders' index
    copies.py       mutants of copies, successors, exchanges and staff's discounts
    swaps.py        mutants of swaps, and of the units that exchanges restock
    preorders.py    mutants of pre-orders and personal texts
    products.py     mutants of drops, choices, and the sales that follow a product
    withdrawals.py  mutants of the acknowledgement of withdrawals
    product_reviews.py  mutants of product reviews and the requests for them
    shipping_holds.py  mutants of the holds that keep orders from being shipped
    visits.py       mutants of the counting of visits
    offsite.py      mutants of the off-site backup
    service.py      mutants of handlers, coordinators, clients and feeds
    upgrades.py     mutants of rolling upgrades
    scripts.py      situations that random faults seldom produce
    shard_scripts.py  the same, for dead and lost shards
    books_scripts.py  the same, for the books' job
    stripe_scripts.py  the same, for debits and disputes
    staff_scripts.py  the same, for staff orders
    copy_scripts.py  the same, for copies, successors and exchanges
    swap_scripts.py  the same, for swaps
    hold_scripts.py  the same, for shipping holds
    product_scripts.py  the same, for drops, choices and regrouping
    opening_scripts.py  the same, for a group's first upgrade
    plans.py        each mutant's fault profile, expected checks and search budget
    search.py       runs a profile with one seed after another until a mutant is caught
    __main__.py     searches for all of them: python -m tests.simulator.mutants
"""
