"""Benchmarks cartnet against PostgreSQL and etcd, in one run on one machine.

Each load runs against freshly started processes on a copy of the same files, so no
result depends on an earlier load. Read in this order::

    __main__.py    the command
    work.py        the workloads, and the interface of a measured system
    rates.py       the throughput benchmarks
    events.py      the others: startup, failover, snapshot, idling, WebSockets
    figures.py     the results table
    load.py        lightweight load-generating clients
    shop.py        cartnet: this checkout, another checkout, and on PostgreSQL
    filling.py     writes cartnet's users, carts and items directly to its files
    postgresql.py  PostgreSQL with the same workloads
    etcd.py        etcd with the same keys
    processes.py   the CPU and memory use of processes
    catalogue.py   a separate command: compares catalogues of several sizes
    hops.py        a separate command: counts the files that one call runs through
"""
