"""The pages that list products or categories.

Read in this order::

    category_links.py  the links to categories above a list
    listings.py        the home, category, offers and search pages
"""
