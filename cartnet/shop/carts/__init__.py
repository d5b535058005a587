"""Shopping carts.

Read in this order::

    rules.py  carts in the state machine
    feed.py   sends cart changes to watchers
"""
