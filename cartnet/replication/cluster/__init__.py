"""The groups of a cluster, their members and their addresses.

This package does no I/O.

Read in this order::

    address.py           host:port addresses, and their order of preference
    topology.py          groups and members, as configured
    membership_view.py   the current members, according to the logs
    endpoint_strings.py  parses Twisted's server endpoint strings
    tls_settings.py      the certificate files for TLS between processes
"""
