"""Items and their stock.

Read in this order::

    calls.py            the API calls and their arguments
    tables.py           the stored items, descriptions and staged imports
    details.py          the fields of an item, for calls, commands and responses
    gtin.py             the check digit of a barcode number
    net_content.py      the amount that an item contains
    commands.py         the commands that change items and stock
    results.py          items as the API returns them
    fields.py           applies a change to an item's row
    expectations.py     compares the values that a change expects with the stored ones
    expected_prices.py  refuses a change that expects another price
    sale_prices.py      computes the prices of items during dated sales
    price_history.py    records earlier prices, and finds an item's prior price
    sale_periods.py     finds the period of an item's running or next sale
    view.py             reads items and revisions, also in the middle of an import
    size.py             the size of the catalogue, and its limits
    rules.py            changes items and stock in the state machine
    low_stock.py        queues a notice when a sale makes stock run low
    split_ids.py        the ids of the variants into which an import splits an item
    succession.py       follows a product whose variants are removed or regrouped
    drops.py            makes a new variant wait for its product's drop
    inheritance/        keeps such a product's values, sales and codes
    bulk_changes.py     changes, adds and removes several items in one log entry
    imports.py          stages a small import, and applies it in one log entry
    renaming/           renames a category
    import_jobs.py      stages, commits and merges an import of any size
    deliveries.py       adds a delivery's units to the stock, and only once
    last_imports.py     the prices and stock in another platform's last export
    picture_copies.py   replaces links to pictures with the shop's own copies
    machine.py          lists the tables, and passes each command to its rule
    merger.py           proposes the background steps of import jobs
    stock_ledger.py     checks that stock is conserved
    page_revision.py    tells a web server whether its cached pages are current
    handlers.py         handles catalogue calls in the inventory
    plain_descriptions.py  derives a description's plain text from its Markdown
    feed.py             serves watch_inventory from an inventory replica
    cache.py            a balancer's cache of the catalogue
    cache_feed.py       serves watch_inventory from that cache
    cache_tracker.py    fetches uncached items, and follows those that callers need
    cache_item_feed.py  serves watch_items
    routes.py           routes catalogue calls at a balancer
"""
