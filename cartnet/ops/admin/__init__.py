"""The admin line: a text protocol for telnet, nc and ``cartnet ctl``.

Read in this order::

    lines.py       removes telnet commands and control characters (pure)
    commands.py    runs each admin command
    format.py      formats replica statuses and tables as text (pure)
    replies.py     encodes a reply as text or JSON (pure)
    session.py     checks the password, runs each line and logs it
    protocol.py    the Twisted protocol and factory
    port_owner.py  finds out which cluster is already using an admin port
"""
