"""A stateless balancer, which serves all groups in its own process from PostgreSQL.

Read in this order::

    local_client.py  a group client that calls the handlers directly
    gateway.py       the balancer's port, status and lifecycle
"""
