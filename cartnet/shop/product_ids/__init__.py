"""Integer ids and times of modification for items, groups of variants and categories.

Connected apps need both. They are kept in an index that follows the catalogue, so that
checkouts and imports do no extra work.

Read in this order::

    tables.py    the index, and its position in the catalogue's changes
    prices.py    the earlier prices in a row of the index
    commands.py  the commands that update the index
    machine.py   applies those commands
    job.py       updates the index after changes to the catalogue
    calls.py     the internal calls, their arguments and their responses
    queries.py   looks up ids, and lists products
    handlers.py  brings the index up to date before it runs those queries
"""
