"""Simulated staff who enter orders, and change them after the sale.

Read in this order::

    clerk.py    enters and corrects orders, and adds notes and parcels
    copier.py   copies, replaces and exchanges orders
    keeper.py   adds guests' orders to an account
    leaver.py   does so while the account is deleted
    maker.py    offers and releases pre-orders
    mover.py    changes the email address of an account with open orders
    shipper.py  ships amid withdrawals, refunds and exchanges
    swapper.py  swaps items, adds to orders, and resends confirmations
"""
