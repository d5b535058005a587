"""The building blocks of the features' routes, which run at a balancer or web server.

Read in this order::

    forwarder.py  forwards a request to a group
    rights.py     checks a caller's staff rights
"""
