"""Converts the cells of a row to the fields of an item.

Read in this order::

    context.py         the user's options, and other facts that apply to a whole file
    values.py          converts and validates an item's fields
    prices.py          reads the price columns, and checks their unit and currency
    price_remarks.py   separates a price from words such as "from" and "per kg"
    sales.py           decides from its dates whether a sale is running
    dates.py           recognises the dates that spreadsheets make of prices and SKUs
    taxes.py           reads the tax rate and the tax class
    stock.py           reads the stock, and decides whether it is tracked
    visibility.py      decides which items are hidden
    legends.py         recognises a colour legend, such as "Grey rows: sold out"
    options.py         reads the options of a variant
    pictures.py        reads the addresses of pictures
    shipping.py        reads the weight, and whether an item needs shipping
    packaging.py       reads the GTIN and the net content
    descriptions.py    reads the description, with the help of the next four files
    html_text.py       converts HTML to plain text
    html_markdown.py   converts HTML to Markdown
    html_blocks.py     reads HTML as a list of formatted blocks
    markdown_lines.py  writes links and emphasis, and escapes all other text
    money.py           parses numbers and prices in any locale's notation
    currencies.py      recognises the currency in a title or a cell
    flags.py           the words for yes and no
"""
