"""Customers' statements that they withdraw from a contract.

The feature follows Article 11a of Directive 2011/83/EU. A statement can be stored on
any shard, and its order is not looked up at that point. So the response reveals nothing
about orders, and does not depend on the order's shard. A job then sends the mails and
looks for the order.

Read in this order::

    calls.py     the API calls and their arguments
    tables.py    the statements, and the tasks that are left to do for them
    commands.py  the log entries that change them
    results.py   the API's responses, and those for the job
    rules.py     applies the commands
    queries.py   lists statements and due tasks, and matches orders
    machine.py   lists the tables and the rules
    handlers.py  lists a shard's due tasks
    routes.py    limits statements, chooses their shard, and merges the shards' lists
    job.py       carries out the tasks
    mails.py     the acknowledgement, and the mail to the shop's owner
"""
