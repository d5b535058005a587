"""A closed shop, and the link with which its owner places a trial order.

The inventory's log decides whether a checkout comes before or after the closing, so no
customer gets stock once ``change_settings`` has returned. Read in this order::

    calls.py    the API call that creates a trial link
    machine.py  the stored link, and the rule that refuses a checkout
    routes.py   creates the link's secret, and keeps unpaid orders from being changed
"""
