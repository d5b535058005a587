"""Servers in Linux namespaces, on which the commands of docs/deployment.md are run.

::

    servers.py  a server, and the commands that the page prints
    boot.sh     builds a server's file system
    commands/   stand-ins for systemd and for a package index, which tests lack
"""
