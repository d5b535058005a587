"""A balancer whose groups are answered in its own process, since a database has them.

Read in this order::

    local_client.py  a group as its clients reach it, without a connection
    gateway.py       the port, and the groups behind it
"""
