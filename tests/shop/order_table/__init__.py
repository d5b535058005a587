"""Crosses every kind of order with everything that can happen to it next.

Read in this order::

    shop.py       a shop that sells every kind, and takes every way to pay
    kinds.py      makes an order of each kind
    steps.py      the things that can happen next
    facts.py      describes what a step has changed, and checks the books
    results.toml  the right result of each pair
    table.py      checks one pair

``test_reviews.py`` crosses the same kinds and steps with reviews and consent.
"""
