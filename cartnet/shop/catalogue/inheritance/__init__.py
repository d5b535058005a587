"""Keeps what belongs to a product when it loses variants, or gets another group.

Everything is planned before a command writes any item, so that a refusal changes
nothing.

Read in this order::

    edits.py   the items before and after a command, and each product's successor
    values.py  passes a leaving variant's texts, pictures and position on
    offers.py  makes sales, exclusions and discount codes follow a product
    plan.py    plans all of that for a command, and writes it
"""
