"""Dated sales. The catalogue computes their prices, in ``catalogue/sale_prices.py``.

Read in this order::

    calls.py       the API calls and their arguments
    commands.py    the commands that change, start and end sales
    results.py     sales as the API returns them
    exclusions.py  the items that a sale leaves out
    rules.py       changes the sales in the state machine
    item_sales.py  starts and ends the items' own sales, and opens waiting items
    preview.py     finds the items that a planned sale would not show as reduced
    machine.py     passes each command to its rule
    job.py         proposes the start and the end of each sale
"""
