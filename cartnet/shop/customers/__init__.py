"""Changes to an account or a guest that also concern their orders.

Read in this order::

    deletion.py          deletes an account, and the personal data in its orders
    typed_references.py  erases the payment references that can name a customer
    personal_data.py     marks each stored text column as personal or kept, for tests
    guest_orders.py      moves a guest's orders to a new account
    email_change.py      gives an account's new email address to its open orders
    email_rules.py       applies that change to one order
    calls.py             the calls about a customer's data, and those of returns.py
    commands.py          the commands that these calls propose
    results.py           the responses about a customer's data
    guest_routes.py      exports a customer's data, and erases a guest's, on all shards
    guest_export.py      collects a guest's orders, documents and withdrawals
    account_export.py    collects the same for an account
    aliases.py           tells an account's orders on other shards from a guest's
    guest_handlers.py    erases a guest's data in one shard
    guest_data.py        anonymises a guest's orders
    migration.py         gives older releases' copies to their customers, or erases them
    migration_job.py     the background job that runs that migration
    returns.py           makes a shard give up usernames reused while it was lost
    handlers.py          handles the calls from returns.py in the returning shard
    tables.py            the usernames that a shard has given up
    released_names.py    applies the commands that give up usernames
    machine.py           lists the tables, and passes each command to its rule
"""
