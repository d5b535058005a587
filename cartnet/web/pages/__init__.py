"""Serves the pages in web_console/.

Read in this order::

    static_files.py  pages and assets, kept in memory
    item_page.py     an item's title and preview tags
"""
