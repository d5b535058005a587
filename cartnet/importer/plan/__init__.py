"""Compares a file's products with the catalogue, and plans the changes.

``ImportPlan`` runs all four stages, and produces the report and the items to upload.

Read in this order::

    import_plan.py      the steps of an import that need no network
    copied_pictures.py  replaces picture links with the shop's own copies
    comparison.py       compares a file's items with the catalogue
    option_survey.py    finds out how the shop has stored the file's products
    option_items.py     gives items the options and variants that the survey allows
    option_spellings.py names the spellings that would split a filter
    variant_order.py    keeps new variants in the order of their rows
    items.py            adapts each item to the shop's, and warns of doubtful changes
    old_cells.py        drops the prices and stock of an export that may be outdated
    removed_items.py    finds the file's items that the shop has removed
    regrouped_rows.py   warns of items that enter or leave a group with a sale or code
    price_changes.py    uses the shop's prices to find a price column that was misread
    delivery.py         plans the units that a file adds to the stock
    stock_questions.py  asks whether a list's quantities are a delivery
    damage.py           recognises the SKUs and values that a spreadsheet has damaged
    findings.py         collects the rows that each warning lists
    home_rates.py       finds the tax class that a file's tax rate stands for
    changes.py          finds the fields of an item that differ from the shop's
    slugs.py            sets the items' handles from WordPress's own export
    report.py           the import report, for the terminal and the operator's page
"""
