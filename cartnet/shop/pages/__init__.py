"""The shop's own pages, such as its terms, which the inventory group stores.

Read in this order::

    calls.py     the API calls and their arguments
    tables.py    the stored pages
    commands.py  the commands that change them
    results.py   pages as the API returns them
    rules.py     reads and changes pages in the state machine
    machine.py   lists the tables, and passes each command to its rule
    markdown.py  turns a page's text into safe HTML
    routes.py    forwards reads from a balancer, and renders the text
"""
