"""Webhooks that are stored in the inventory group, and managed without a restart.

Each is a subscriber to the order feed, like a webhook in the configuration file.

Read in this order::

    calls.py       the API calls and their arguments
    tables.py      the stored webhooks
    commands.py    the commands that change them
    results.py     webhooks as the API returns them
    machine.py     reads and changes webhooks in the state machine
    succession.py  passes waiting events to a new webhook with the same address
    handlers.py    lists webhooks, checks their URLs, and generates their secrets
    job.py         starts and stops the deliveries
    subscriber.py  signs and posts an event, in our format or in WooCommerce's
"""
