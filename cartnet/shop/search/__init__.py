"""Search and listing, served from an index that is derived from the catalogue.

The index is not replicated or backed up, since it can always be rebuilt. Its engine for
PostgreSQL is :mod:`cartnet.postgres.search_index`.

Read in this order::

    calls.py         the API calls and their arguments
    results.py       their responses
    text.py          normalises text, and builds sort keys
    size_order.py    sorts sizes for display, including ages and fractions
    cursors.py       positions in a list of results
    schema.py        the index's tables, and the interfaces of its engines
    options.py       stores, matches and lists options, such as size and colour
    updates.py       writes items to the index
    bulk.py          writes a whole catalogue to an empty index
    ranking.py       the classes of relevance, and the conditions on texts
    hits.py          the results of a search in the index
    group_details.py describes the variants of the products on a page
    finder.py        finds a page of products
    option_cache.py  remembers the options by which each list can be filtered
    forgiving.py     searches for other words if the typed ones find nothing
    readings.py      lists the possible interpretations of a typed word
    languages.py     stop words, stems and plurals
    patterns.py      patterns for words with an unknown letter
    samples.py       finds a few items that match such patterns
    listings.py      reads the categories, the stock summary and the sitemap's ids
    sqlite_index.py  the SQLite engine, with one index file per replica
    builder.py       builds a new index file in bulk, while the catalogue changes
    indexer.py       follows the catalogue, and rebuilds a damaged index
    handlers.py      handles the calls on any replica of the inventory
    routes.py        forwards the calls from a balancer
"""
