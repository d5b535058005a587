"""Buyers' reviews of products, which only the inventory group stores.

A review belongs to the item that was bought. A product's rating is derived from the
items that its group has at the moment, so a review moves with its item. For removed
items, see :mod:`cartnet.shop.catalogue.succession`. These reviews have
nothing to do with the review of a restore.

Read in this order::

    calls.py        the API calls and their arguments
    results.py      reviews and ratings as the API returns them
    tables.py       the stored reviews, and each item's sum of ratings
    commands.py     the commands that change them
    eligibility.py  decides which orders may review their products
    products.py     finds the items whose reviews count for a product
    rules.py        changes reviews in the state machine
    machine.py      lists the tables and rules
    queries.py      reads reviews and ratings
    handlers.py     serves the reads that the storefront's pages share
    routes.py       reads the customer's order before it asks the inventory
    erasure_job.py  erases the reviews of anonymised orders
    upload_rules.py stores and removes the reviews from the previous shop
    upload_calls.py the calls of such an upload
    requests/       asks customers for reviews by mail
"""
