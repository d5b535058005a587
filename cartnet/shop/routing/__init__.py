"""Shared code for routing API calls at a balancer or web server.

A route handles one call, usually by forwarding it to the Raft group that has the data.

Read in this order::

    routes.py     the table of routes, and the default routes
    forwarder.py  forwards a request to a group
    reach.py      finds out which shards respond
    rights.py     checks a caller's staff rights
"""
