"""Renames categories, in import jobs.

Read in this order::

    renames.py       applies a category's renaming to paths and items
    rename_rules.py  checks such a renaming, and applies it to sales, codes and links
"""
