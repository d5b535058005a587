"""Mails the owner about problems, and pings a monitoring URL while there are none.

One mail is sent when a problem begins, and one when it ends.

The inventory's leader runs the checks, and records in the inventory group which
problems it has reported. While that group is down, only a full disk and failing
checkouts are mailed. The pings stop too, so the service behind the monitoring URL can
raise the alarm.

Read in this order::

    job.py         the periodic check
    tracker.py     decides when a problem has begun, and when it has ended
    deliveries.py  finds the webhooks and mails that are not being delivered
    shop_url.py    checks that the shop answers at its public URL
    mail.py        the mail about problems
    watchdog.py    the base class of checks that mail without the leader
    disk_watchdog.py  mails about a full disk while there is no leader
    checkout_watchdog.py  mails about failing checkouts, from any process
"""
