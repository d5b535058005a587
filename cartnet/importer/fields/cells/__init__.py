"""Parses the text of single cells.

Read in this order::

    money.py             parses numbers and prices in any locale's notation
    currencies.py        recognises the currency in a title or a cell
    price_remarks.py     separates a price from words such as "from" and "per kg"
    dates.py             recognises the dates that spreadsheets make of prices and SKUs
    date_cells.py      reads a cell that gives a date, for every upload
    flags.py             the words for yes and no
    legends.py           recognises a colour legend, such as "Grey rows: sold out"
    shortcodes.py        removes WordPress's shortcodes
    html_text.py         converts HTML to plain text
    html_markdown.py     converts HTML to Markdown
    html_tree.py         reads untidy HTML as a tree that Markdown can express
    markdown_writer.py   writes that tree as Markdown, with markdownify
    markdown_escapes.py  escapes text that looks like markup
"""
