"""Invariants and reference models for a simulated cluster.

A check's name starts with the ids of the guarantees (such as S1) and invariants (such
as R4) that it covers. The checkers observe replicas from outside and keep their own
record of what was committed.

Read in this order::

    consensus.py        Raft state after each step (R1, R2, R4, R8, S1)
    members.py          cluster configurations and voters (R9)
    files.py            each replica's file after each transaction (R3, R5, R7)
    votes.py            votes on the network against votes on disk (R7)
    requests.py         linearizable reads and rejected proposals (R12, S10)
    old_formats.py      no command precedes the upgrade to a served format (S4)
    committed_log.py    the committed entries, and the digest at each index
    log_model.py        the base class of the reference models
    directory_model.py  the reference model of the directory
    inventory_model.py  the reference model of the inventory
    import_model.py     the reference model of the inventory's import jobs
    offers_model.py     the reference model of sales, codes and the tax table
    succession_model.py the reference model of what a regrouped product keeps
    shard_model.py      the reference model of a shard
    order_model.py      the reference model of a shard's orders
    owners_model.py     the reference model of the owners of those orders
    replay.py           a full replay of a log through the real state machine (R10)
    tables.py           tables against the models (S1, S6, S7, S9, D, I, K, O)
    catalogue.py        items, import jobs, feeds and search against the model (F3, S7)
    offers.py           orders and items against the price model (C1 to C9)
    lookups.py          the values by which a shard finds its orders (O6)
    order_history.py    orders across shards, inventory and order feed
    money.py            totals, payments and Stripe's books (P1, P3, P4, P5)
    copies.py           copies, successors and exchanges (P9, P10)
    on_invoice.py       due dates, and debts that block erasure (O14)
    order_changes/      swaps, additions and resent confirmations (O12, I8)
    preorders.py        pre-orders, personal texts and choices (P11)
    shipping_holds.py   refusals to ship, flags of withdrawals, and events (O7, O8)
    disputes.py         disputed money is not refunded or due (P7)
    books.py            documents and the ledger after each entry (B1 to B4)
    effect_times.py     when inventory entries took effect, relative to calls
    operations.py       customers' responses against the logs
    convergence.py      work that is still outstanding once the faults have ended
    resources.py        leaked timers and connections
    cluster_checks.py   connects all of these checks to a cluster
"""
