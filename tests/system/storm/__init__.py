"""A chaos test ("storm"): clients shop while replicas, networks and disks fail.

It runs in one process, with a process per replica connected through a proxy, or with a
network namespace per replica::

    python -m tests.system.storm --seconds 600
    python -m tests.system.storm --seconds 600 --each --seed 7
    python -m tests.system.storm --seconds 600 --namespaces
    python -m tests.system.storm --seconds 600 --each --cards
    python -m tests.system.storm --seconds 600 --items 10000

Read in this order::

    __main__.py        the command line
    storm.py           one run, from an empty folder to the findings
    faults.py          chooses and times the faults of each group
    injectors.py       injects faults by signal, admin command, network or disk
    disks.py           full disks, and damaged, deleted or outdated files
    links.py           partitions, and delayed, damaged or duplicated messages
    network.py         the interface of a network that can inject faults
    proxy.py           that interface implemented as a TCP proxy
    pipe.py            one proxied connection
    proxy_launcher.py  starts a replica whose connections go through the proxy
    namespaces.py      that interface implemented with network namespaces
    outages.py         records the faults and derives when outages are expected
    clients.py         clients that shop, register and restock
    returns.py         clients that cancel, pay and pack orders concurrently
    cards.py           a client that pays by card, and the faults of Stripe
    imports.py         a client that keeps importing a large catalogue
    live_check.py      runs `cartnet check --live` during the storm
    cpu_meter.py       measures the CPU time available
    attempts.py        records every call as its client saw it
    verdict.py         finds slow or failed calls that no outage explains
    report.py          formats the results
"""
