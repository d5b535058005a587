"""TLS between processes, and on the admin and console ports.

Read in this order::

    pem.py            reads certificates, chains and authorities
    cluster.py        TLS between the cluster's processes
    peer_identity.py  identifies a peer by its certificate
    negotiation.py    protocol negotiation, and why a handshake failed
    server_port.py    an ssl: port that reloads renewed certificates
"""
