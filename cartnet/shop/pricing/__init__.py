"""Totals, shipping, tax and the shop's currency.

Read in this order::

    quote.py          calculates total, shipping and tax for carts and checkouts
    cart_prices.py    adds names, prices and the total to a cart
    tables.py         the recorded currency
    commands.py       the command that records it
    rules.py          applies that command in the state machine
    shop_currency.py  determines the shop's currency, and records it
"""
