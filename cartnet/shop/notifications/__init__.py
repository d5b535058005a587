"""Webhooks and mail about orders.

A *subscriber* receives order events by webhook or by mail. The inventory's log records
how far each subscriber has got, so a new leader continues from there. A subscriber that
is down delays only its own events.

Read in this order::

    calls.py             the API calls and their arguments
    tables.py            the tables of subscribers and of mails
    commands.py          the log entries that change them
    results.py           the API's responses about them
    rules.py             undelivered mails in the state machine
    document_rules.py    the queue of invoices and credit notes to be mailed
    subscriber_rules.py  the subscribers' progress in the state machine
    mail_limit.py        the hourly limit on mails about unpaid orders
    alert_rules.py       the problems that the owner has been told about
    machine.py           lists the tables, and passes each command to its rule
    handlers.py          handles subscriber and mail calls in the inventory
    subscriber_list.py   registers the configured subscribers in the log
    errors.py            the ways in which a delivery can fail
    subscribers.py       creates the configured subscribers
    delivery.py          sends the order feed to one subscriber
    webhook.py           sends an event as a signed POST
    ping.py              requests the URL of a heartbeat monitor
    mail_texts.py        the subjects and texts of mails
    payment_mails.py     the owner's mails about disputes and failed payments
    mail_parts.py        the letterheads, links and dates that mails share
    mail_tables.py       the amounts of an order or a refund
    mail_layout.py       lays out a mail as plain text and as HTML
    mail_logo.py         prepares the shop's logo for mails
    mail.py              encodes a mail and submits it
    mail_retries.py      decides when a mail is retried
    mail_queue.py        defers single mails and retries them
    smtp.py              the SMTP client
    smtp_replies.py      decides which rejections are permanent
    document_mail.py     the mail with an invoice or a credit note
    document_job.py      sends those mails
    notice_mail.py       the owner's mails about changed access, payments and restores
    notice_job.py        sends those mails
    reset_mail.py        mails password reset links
    mail_check.py        sends a test mail
    mail_advice.py       explains in plain words why a test mail failed
    mail_check_handler.py  lets staff send a test mail, within a rate limit
"""
