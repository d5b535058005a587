"""Orders, their fulfilment and the feed of their events.

Read in this order::

    rules.py          creates and reads orders in the state machine
    fulfilment.py     payment, shipping, cancellation and refund
    events.py         the numbered events of a shard's orders
    contacts.py       stores and indexes a customer's contact details
    search.py         searches a shard's orders
    views.py          the parts of an order that each audience may see
    feed_offsets.py   gives all shards' events one order, in the inventory
    handlers.py       handles order calls in a shard
    routes.py         routes order calls at a balancer
    shard_ids.py      finds the shard of an order id
    event_reports.py  reports a shard's event count to the inventory
    offset_feed.py    tells watchers that the feed has grown
    feed.py           reads and follows the feed of all orders
"""
