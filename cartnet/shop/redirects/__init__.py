"""Redirects from the URLs of the owner's previous shop to this shop's pages.

An old URL that contains an item's handle (its slug in the previous shop) redirects to
that item's page. Any other URL is looked up in a table of redirects. The inventory
group stores both the items and the redirects. Without a redirect, the address of a
hidden or removed variant leads to the rest of its product.

Read in this order::

    paths.py              compares URLs, and extracts an item's handle from a URL
    listings.py           matches old URLs of product lists with categories and products
    calls.py              the API calls and their arguments
    tables.py             the stored redirects
    commands.py           the commands that change them
    results.py            redirects as the API returns them
    rules.py              reads and changes redirects in the state machine
    machine.py            lists the tables, and passes each command to its rule
    lookup.py             finds a URL's target, and lists the hashes of redirected URLs
    former_categories.py  lists the paths of renamed and merged categories
    targets.py            checks whether the targets of redirects exist
    handlers.py           handles changes in the inventory group
    routes.py             answers for unknown URLs without asking the inventory
"""
