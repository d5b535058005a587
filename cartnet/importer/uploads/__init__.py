"""Reads the uploads other than catalogues, such as redirects and tax rates.

Read in this order::

    parts.py            splits an upload into parts that each fit in one request
    redirect_table.py   reads redirects from a CSV file or a workbook
    redirect_plan.py    compares uploaded redirects with the stored ones
    tax_places.py       reads the country, state and postcodes of a tax rate
    tax_rows.py         reads the rows of a file of tax rates
    tax_notices.py      lists the effects that the owner may not expect
    tax_plan.py         checks the rows together, and splits them into calls
    tracking_numbers.py decides whether a text is one whole tracking number
    voided_labels.py    recognises voided labels and return labels
    joint_orders.py     writes and reads a cell that names several orders
    shipment_rows.py    reads the tracking numbers in a label tool's export
    recipients.py       compares the recipient of a label with that of an order
    discount_terms.py   reads the terms of one discount code
    discount_columns.py recognises the column titles in a file of codes
    discount_tables.py  finds the tables of codes in a sheet, and the remarks
    discount_rows.py    finds the codes in a file, and their restrictions
    discount_notices.py lists what the owner should check
    discount_plan.py    decides which codes to create
    review_columns.py   recognises the columns of a table of reviews
    review_rows.py      finds the reviews and replies in another shop's export
    review_cells.py     reads the rating, date, name and text of a review
    review_report.py    the report on an upload of reviews
    review_plan.py      decides which rows are reviews to publish
    review_upload.py    finds their products, and stores the new ones
"""
