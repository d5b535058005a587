"""Checks that a cluster keeps its guarantees.

Read in this order::

    workload/            simulated customers, and checks on the responses they get
    table_checks.py      the end-state checks of the simulator and ``cartnet check``
    shop_checks.py       checks that the groups' tables agree (S6 to S9)
    catalogue_checks.py  checks the catalogue's stored size and its import jobs
    order_checks.py      checks orders, payments and the order feed in the tables (S8)
    money_checks.py      checks totals, refunds and the uses of discount codes (S8)
    restock_checks.py    checks the units that refunds put back into stock (S7, S8)
    order_change_checks.py  checks swaps, and the units that exchanges restock (S7, S8)
    document_checks.py   compares orders with their invoices and credit notes (B2, B3)
    ledger_checks.py     checks the ledger's numbers, and its rows (B1, B2, B4)
    dispute_checks.py    checks that disputed money is not also refunded or due (P7)
    withdrawal_checks.py  checks that withdrawals are acknowledged (W1)
    price_model.py       calculates prices independently of the shop (C1)
    report.py            collects and prints findings by guarantee
    simulator/           whole clusters on simulated time, network and disks
    offline/             ``cartnet check``, which examines a stopped cluster's files
    live/                ``cartnet check --live``, which tests a running cluster
"""
