"""Reads a sheet's prices, and checks their unit, currency and meaning.

Read in this order::

    reader.py          the entry point: surveys all rows, and then converts each one
    amounts.py         reads amounts, and infers their notation and unit
    sales.py           applies sale prices, discounts and surcharges
    sale_dates.py      reads the start and the end of a sale
    currency_check.py  checks that the prices are in the shop's currency
    size_check.py      warns of prices that are far below the others
    title_check.py     warns of prices without tax, and of prices per pack
"""
