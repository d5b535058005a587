"""Turns rows into products and their variants.

Read in this order::

    rows.py           a row's cells by role, and the rows that are no products at all
    variant_prices.py splits a row that has a price for each of several variants
    structures.py     the ways in which files link the rows of one product
    completion.py     completes a row from its product, and gives it an id and a name
    variant_rules.py  BigCommerce's rules for the prices of variants
"""
