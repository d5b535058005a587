"""An imitation of Stripe on loopback, for tests and for trying out card payments.

It follows Stripe's documentation, and has never been compared with Stripe itself.

Read in this order::

    errors.py      the error responses
    account.py     sessions, refunds, disputes and events, with Stripe's rules
    parameters.py  decodes requests, and checks them against the library's types
    responses.py   checks the answers against the library's types
    pages.py       the payment page, and a dashboard for playing the bank
    server.py      the HTTP server and the webhook sender
    __main__.py    runs the server from the command line
"""
