"""Line-delimited JSON over TCP or TLS.

Read in this order::

    framing.py        splits bytes into lines
    strict_json.py    a strict JSON parser that names each fault
    requests.py       encodes and decodes requests
    field_types.py    constrained types for request fields
    arguments.py      the arguments of the calls that every replica serves
    responses.py      the responses of those calls that a backup makes
    call_table.py     the application's description of its calls
    replies.py        encodes and decodes replies and events
    raft_messages.py  encodes and decodes Raft's messages
    handshake.py      the handshake between two processes, without I/O
    rejection_log.py  logs rejected connections without flooding the log
    dialer.py         connects to a process and runs that handshake
    resolver.py       resolves host names without blocking
    endpoints.py      opens the admin and console ports
    direct_write.py   writes to a socket without waiting for the reactor
    tls/              certificates and encryption
"""
