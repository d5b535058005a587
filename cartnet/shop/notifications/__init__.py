"""Webhooks and mail about orders.

A *subscriber* receives order events by webhook or by mail. The inventory's log records
how far each subscriber has got, so a new leader continues from there. A subscriber that
is down delays only its own events.

Read in this order::

    calls.py            the API calls and their arguments
    tables.py           the tables of subscribers and of mails
    commands.py         the log entries that change them
    results.py          the API's responses about them
    rules.py            undelivered mails in the state machine
    document_rules.py   the queue of invoices and credit notes to be mailed
    subscriber_rules.py the subscribers' progress in the state machine
    mail_limit.py       the hourly limit on mails about unpaid orders
    backlog.py          finds the oldest mail that is waiting
    alert_rules.py      the problems that the owner has been told about
    confirmations.py    records that staff want an order's confirmation sent again
    machine.py          lists the tables, and passes each command to its rule
    handlers.py         handles subscriber and mail calls in the inventory
    confirmation_handlers.py  routes and handles the call that resends a confirmation
    subscriber_list.py  registers the configured subscribers in the log
    errors.py           the ways in which a delivery can fail
    subscribers.py      creates the configured subscribers
    delivery.py         sends the order feed to one subscriber
    webhook.py          sends an event as a signed POST
    ping.py             requests the URL of a heartbeat monitor
    document_job.py     mails invoices and credit notes
    owner.py            finds the recipient of the owner's notices
    notice_job.py       mails the owner about changed access, payments and restores
    daily_job.py        sends the owner a mail at most once a day
    jobs.py             creates the background jobs from the configuration
    mails/              the texts and layout of mails
    sending/            submits mails to the mail server, and retries them
"""
