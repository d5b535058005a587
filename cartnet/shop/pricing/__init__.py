"""Prices: discounts, shipping, tax, and the shop's currency.

Read in this order::

    calls.py              the API calls and their arguments
    results.py            the inputs and results of the calculation
    quote.py              the one calculation behind carts, quotes and checkouts
    shipping.py           chooses and prices a shipping method
    delivery_times.py     puts delivery times into words
    delivery_digest.py    lets a checkout notice that delivery details have changed
    shipping_rules.py     a method's weight limit, class rules and surcharges
    tax.py                finds the tax rates, and calculates the tax
    vat_area.py           the EU's VAT area, and the territories outside it
    pickup_rates.py       the tax table's rates at the shop's own address
    declines.py           the reasons why a cart cannot be sold
    order_prices.py       runs the calculation in the inventory's state machine
    choices.py            normalises the customer's choices
    handlers.py           handles quotes in a shard and in the inventory
    routes.py             routes cart calls and quotes at a balancer
    cart_prices.py        adds names, prices and the total to a cart
    cart_pricer.py        prices carts from a balancer's caches
    tables.py             the recorded currency
    commands.py           the command that records it
    rules.py              applies that command in the state machine
    machine.py            lists the tables, and passes each command to its rule
    decimal_point.py      refuses other decimals while the shop has prices of its own
    currency_recorder.py  the leader's task that proposes that command
"""
