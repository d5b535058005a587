"""Recognises a file's columns, and the shop platform that exported it.

Read in this order::

    header_rows.py     finds the header row
    titles.py          reads the titles from a header of one or two rows
    headers.py         decides the role of each column
    chosen_columns.py  applies the user's choice of columns
    column_names.py    the roles, and the titles that every file may use for them
    labels.py          the optional columns: the forms' labels, and old addresses
    platforms.py       the vocabulary for describing a platform's exports
    known_platforms.py a table for each platform whose exports are recognised
    woocommerce.py     recognises WooCommerce's columns in any language
    title_hints.py     the words that hint at what an unknown title means
    unknown_columns.py warns of ignored columns that may affect prices or visibility
    column_contents.py warns of tables side by side, and of misread prices and names
    matrices.py        recognises a price matrix, and explains how to import it
"""
