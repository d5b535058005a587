"""Items and their stock.

Read in this order::

    rules.py         items, stock and revisions in the state machine
    imports.py       stages an import, and applies it in one entry
    stock_ledger.py  checks that stock is conserved
    handlers.py      handles item calls in the inventory
    feed.py          serves watch_inventory from an inventory replica
    cache.py         a balancer's copy of the catalogue
    cache_feed.py    serves watch_inventory from that copy
    routes.py        routes item calls at a balancer
    spreadsheets/    reads and writes catalogue files
"""
