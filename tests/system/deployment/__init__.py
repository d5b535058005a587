"""Servers in Linux namespaces, on which the commands of docs/operator/ are run.

::

    servers.py      a server, and the commands that the page prints
    containers.py   a server with the real systemd, which is slower to set up
    internet.py     the servers' network, with DNS, a certificate authority and a bucket
    workstation.py  the owner's machine, with ssh and scp
    shop.py         configures a server's shop, and buys from it
    boot.sh         builds a server's file system
    commands/       stand-ins for systemd and for package indexes, which tests lack
"""
