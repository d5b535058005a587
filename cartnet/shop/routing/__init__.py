"""The building blocks of the features' routes, which run at a balancer or web server.

Read in this order::

    routes.py     the table of routes, and the default routes
    forwarder.py  forwards a request to a group
    rights.py     checks a caller's staff rights
"""
