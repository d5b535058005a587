"""The one mail that asks a customer for a review, if she has agreed to marketing.

Shipping an order does nothing here. Instead, a job follows each shard's old ``shipped``
events, and queues the orders that have consent in the inventory group.

Read in this order::

    tables.py     the queue, and the last shipment that was examined in each shard
    commands.py   the commands that change them
    machine.py    applies the commands, and reads the queue
    shipments.py  finds the first shipments of orders with consent in a shard
    calls.py      the job's calls to a shard
    job.py        queues the requests, and sends them
    mail.py       the mail
"""
