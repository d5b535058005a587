"""Currencies and the prices that a cart shows.

An order's totals are in checkout/allocation.py.

Read in this order::

    rules.py          the recorded currency in the state machine
    shop_currency.py  finds the shop's currency and records it
    cart_prices.py    adds names, prices and shipping to a cart
"""
