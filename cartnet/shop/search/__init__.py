"""Search and listing, served from an index that is derived from the catalogue.

Read in this order::

    calls.py    the API calls and their arguments
    results.py  their responses
    cursors.py  positions in a list of results
    text.py     folding, sort keys and category paths
"""
