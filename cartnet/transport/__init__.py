"""Connections between processes of a cluster: lines over TCP, proven by a handshake.

::

    names.py      what addresses a host's name stands for
    dialing.py    the dialling side, for peers and for clients
    tls.py        the same by TLS, where certificates say which replica each is
    certified.py  whom a certificate is for
    handshake.py  ALPN, verification, and why a TLS handshake has failed
    pem.py        certificate files
    expiry.py     warnings before one ends
    listening.py  the ports of the admin line and of the console
    renewing.py   with TLS that takes renewed files
    writing.py    writes that need not wait for the reactor

The listening side is :mod:`cartnet.replica.conversation`; the handshake itself is
:mod:`cartnet.wire.hello`.
"""
