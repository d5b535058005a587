"""Withdrawal statements, by which customers use their right to cancel a purchase.

The feature follows Article 11a of Directive 2011/83/EU. A statement can be stored on
any shard, without looking up the order that it names. Submitting one therefore reveals
nothing about which orders exist, and works even if the order's shard is down.

A background job later mails an acknowledgement to the customer, notifies the shop's
owner, and looks for the matching order.

Read in this order::

    calls.py     the API calls and their arguments
    tables.py    the statements, and the tasks that are left to do for them
    commands.py  the log entries that change them
    results.py   the responses to API clients and to the background job
    rules.py     applies the commands
    queries.py   lists statements and due tasks, and matches orders
    machine.py   lists the tables and the rules
    handlers.py  lists a shard's due tasks, and records their outcomes
    routes.py    rate-limits new statements, picks their shard, and merges shards' lists
    invoices.py  looks up the invoice numbers that a withdrawal mentions
    job.py       the background job, which carries out the due tasks
    holds_job.py the job that flags the orders which open statements name
    mails.py     the acknowledgement, and the mail to the shop's owner
"""
