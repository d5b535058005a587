"""Postal addresses, with each country's fields and layout, and e-mail addresses.

Read in this order::

    model.py           an address, and the description of a country's address form
    calls.py           the API calls and their arguments
    countries.py       validates and formats addresses, using a library's data
    border_zips.py     the ZIP codes that cross a state's border
    routes.py          serves the calls at a balancer
    mail_addresses.py  encodes and checks e-mail addresses
"""
