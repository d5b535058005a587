"""Tells the world outside what becomes of orders: webhooks and mail.

Read in this order::

    errors.py        the ways in which a delivery can fail
    delivery.py      sends one receiver the feed of orders, event by event, for good
    webhook.py       an event as a signed POST
    messages.py      what people are written, as text
    mail.py          encodes a message and submits it
    smtp.py          the SMTP client
    smtp_replies.py  which rejections are permanent
    mail_queue.py    defers single mails and retries them
    links.py         a link to a new password, which is no event
    receivers.py     who gets what, by the configuration

How far each receiver is stands in the inventory's log, so that whoever leads goes on
from there. A receiver that is away delays nothing but its own events.
"""
