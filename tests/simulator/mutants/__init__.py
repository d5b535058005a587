"""The product broken on purpose, a tiny thing at a time: each must be caught.

A checker that no mutant trips is no checker. Mutants live in tests alone, for as long
as a context lasts; the product has no switch for them. Read in this order::

    mutant.py       one thing broken: its name, what is broken, and how
    consensus.py    the replicated log: votes, quorums, commits, snapshots, reads
    members.py      who votes: rosters, learners, leaders that are removed
    storage.py      the disk: what is synced, kept, checked, and found again
    shop.py         the state machines: keys, carts, orders, stock, homes
    service.py      what stands around them: calls, coordinators, clients, feeds
    upgrades.py     the way from another release: entries, snapshots, who is let in
    scripts.py      situations that random faults seldom produce
    plans.py        each mutant's fault profile, expected checks and search budget
    search.py       runs a profile with one seed after another until a mutant is caught
    __main__.py     searches for all of them: python -m tests.simulator.mutants
"""
