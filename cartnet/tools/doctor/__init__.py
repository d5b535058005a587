"""``cartnet doctor``: tests the services and folders that the configuration names.

A check is a blocking generator of findings, which runs in a thread of its own. Mail,
Stripe, the bucket and the database are reached through the server's own code.

Read in this order::

    findings.py  the result of a check, and its line of output
    runner.py    runs the checks side by side, within a time limit
    command.py   lists the checks, and prints their findings without secrets
    service_user.py  whether the service can read what root can
    http.py      makes requests to one address of a web server
    shop.py      the shop on this machine, and the problems that it reports
    groups.py    the reasons why its groups have stopped
    address.py   the public address: its name, its certificate and its shop
    proxy.py     the headers, WebSockets and metrics at that address
    services.py  the mail server, Stripe and the alerts
    bucket.py    the off-site backup
    storage.py   the folders on this machine, and PostgreSQL
"""
