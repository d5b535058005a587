"""Submits mails to the mail server, and retries them.

Read in this order::

    mail.py               encodes a mail and submits it
    reply_address.py      finds the address for replies to a sender like noreply@
    mail_retries.py       decides when a mail is retried
    mail_queue.py         defers single mails and retries them
    smtp.py               the steps of an SMTP session
    smtp_client.py        runs smtplib in a thread
    smtp_replies.py       decides which rejections are permanent
    mail_check.py         sends a test mail
    mail_advice.py        explains in plain words why a test mail failed
    mail_check_handler.py lets staff send a test mail, within a rate limit
"""
