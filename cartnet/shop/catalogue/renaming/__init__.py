"""Renames categories, in import jobs, and follows the renaming of groups.

Read in this order::

    renames.py         applies a category's renaming to paths and items
    rename_rules.py    checks such a renaming, and applies it to sales, codes and links
    emptied_groups.py  keeps removed variants' reviews with their product
"""
