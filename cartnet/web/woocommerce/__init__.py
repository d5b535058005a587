"""WooCommerce's REST API for back-office apps, translated into the shop's own calls.

Read in this order::

    wire.py             the requests, pages and errors that all resources share
    api.py              checks an app's key, and routes its request
    usage.py            records each key's last use, refusals and ignored fields
    approval.py         ``/wc-auth``, where an app asks the owner for a key
    orders.py           lists, reads and updates orders
    order_body.py       presents orders and refunds
    order_status.py     holds, releases, ships or cancels an order
    order_meta.py       reads and writes an order's ``meta_data``
    amounts.py          presents their lines, without tax
    notes.py            lists, reads and adds an order's notes
    note_parcels.py     finds the tracking numbers in a note
    products.py         lists, reads and updates products
    product_body.py     presents items, groups and categories
    product_reader.py   reads them from the product index
    product_changes.py  translates a written product into changes of items
    product_details.py  translates its classes, categories and pictures
    shipping_classes.py  lists shipping classes, and finds one by its slug
    sale_dates.py       reads the dates of a product's sale price
    descriptions.py     converts its HTML description
    product_variations.py  passes a change on to a product's variations
    webhooks.py         an app's webhooks
    reference.py        the read-only and the empty lists
"""
