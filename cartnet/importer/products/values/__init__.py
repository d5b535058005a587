"""Converts a completed row to the values of an item, except for its prices.

Read in this order::

    values.py        converts and validates an item's fields
    categories.py    reads the main category and the further ones
    taxes.py         reads the tax rate and the tax class
    stock.py         reads the stock, and decides whether it is tracked
    visibility.py    decides which items are hidden
    pictures.py      reads the addresses of pictures
    shipping.py      reads the weight, the class and the other facts about shipping
    packaging.py     reads the GTIN and the net content
    net_contents.py  finds the net content in a variant's options
    offer_details.py reads the pre-order date, the text field and the variant's position
    addresses.py     reads the handle, and finds the old addresses that will not work
    descriptions.py  reads the description, which may be HTML
    seo.py           reads the title and the description for search engines
    seo_templates.py resolves the placeholders of Yoast and Rank Math in those texts
    filter_values.py reads the column of filter values
    attributes.py    reads the attributes that are added to the description
"""
