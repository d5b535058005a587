"""Benchmarks cartnet against PostgreSQL and etcd, in one run on one machine.

The main command runs each load against freshly started processes on a copy of the same
files, so no result depends on an earlier load. Read in this order::

    __main__.py    the main command
    work.py        the workloads, and the interface of a measured system
    rates.py       the throughput benchmarks
    events.py      the others: startup, failover, snapshot, idling, WebSockets
    figures.py     the results table
    load.py        lightweight load-generating clients
    shop.py        cartnet: any checkout or the latest release, on either engine
    filling.py     writes cartnet's users, carts and items directly to its files
    postgresql.py  PostgreSQL with the same workloads
    etcd.py        etcd with the same keys
    processes.py   the CPU and memory use of processes
    layouts.py     starts a public shop on one server, on replicas or on PostgreSQL
    storefront.py  fills a running shop with items, and lists its pages
    rush/          a separate command: a flash sale over HTTP
    sweep/         a separate command: times every call, route and command
    test_sweep.py  checks that the sweep leaves no operation untimed
    lighthouse.py  a separate command: Lighthouse's scores behind Caddy
    purchase.py    a separate command: the processor time of a stranger's purchase
    instructions.py  a separate command: the instructions of that purchase
    slow_clock.py  holds back the server's timers, for that command
    targets.py     a separate command: compares this checkout with the last release
    arrivals.py    a separate command: cached pages with statistics off and on
    shards.py      a separate command: the inventory's cost per order, by shard count
    catalogue.py   a separate command: compares catalogues of several sizes
    dated_sale.py  a separate command: how soon a large catalogue shows a sale
    rename.py      a separate command: renames a large category amid failovers
    index.py       a separate command: the time and the writes of building the index
    index_timer.py times one build for that command, with any release
    search.py      a separate command: the slowest forgiving searches
    filters.py     a separate command: first pages with and without option filters
    books.py       a separate command: the tax report and the journal of a year
    tax_table.py   a separate command: uploads a tax table while orders continue
    order_list.py  a separate command: WooCommerce's order list at several sizes
    order_search.py  a separate command: searches, buyers and a full sync, by size
    order_copies.py  fills a stopped shop with copies of its orders, for that command
    overview.py    a separate command: the overview with and without sources
    polls.py       a separate command: an app's poll and the tax report, by size
    hops.py        a separate command: counts the files that one call runs through
"""
