"""Bookkeeping: numbers invoices and credit notes, and lists them in a ledger.

Invoices and credit notes are called documents. The shards store them, and the inventory
group stores the ledger.

A shard writes each document without a number. A job then asks the inventory for the
number, and stores it in the shard. Each of the job's steps can be repeated, so a
failover leaves no gap in the numbers.

Read in this order::

    calls.py           the API calls and their arguments
    results.py         ledger entries, series and the tax report
    tables.py          the inventory's ledger and series
    commands.py        the commands of the inventory and of the shards
    series.py          starts series of invoice numbers, and picks one per document
    skipped_numbers.py  skips numbers that another copy of the shop may have used
    ledger.py          numbers documents, and repairs the ledger after data was lost
    shard_rules.py     a shard's side: lists, finishes and erases documents
    letterhead.py      copies the settings into an invoice
    machine.py         lists the tables, and passes each command to its rule
    reports.py         reads the journal, and sums the tax report
    distance_sales.py  compares the sales to other EU countries with their threshold
    handlers.py        handles the calls in the inventory
    shard_handlers.py  handles the calls in a shard
    routes.py          routes the calls at a balancer
    job.py             the background job that moves documents through these steps
"""
