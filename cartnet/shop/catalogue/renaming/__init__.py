"""The renaming of a category, which runs as an import job.

Read in this order::

    renames.py       applies a renaming to paths and items
    rename_rules.py  checks a renaming, and applies it to sales, codes and links
"""
