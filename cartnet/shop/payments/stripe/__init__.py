"""Card payments through Stripe's hosted Checkout Sessions.

Read in this order::

    amounts.py  converts amounts to and from Stripe's minor units
    api.py      the part of Stripe's API that the shop uses
"""
