"""Lines and messages: what stands on the wire, and nothing that moves it.

Read in this order::

    framing.py      bytes <-> lines
    exact.py        JSON to the letter, its faults named
    requests.py     a line -> a request
    forms.py        the form of every value, and how to say what is right
    usernames.py    what a username may be, and when two are the same
    mail_addresses.py  the syntax and the encoding of e-mail addresses
    arguments.py    the arguments of every call
    answers.py      what calls answer
    call.py         what a call's definition says, and the check of its arguments
    definitions.py  every call: arguments, answer, who may ask, route, who answers
    verbs.py        the admin line's commands
    replies.py      answers, errors, events
    hello.py        the handshake of two processes, sans I/O
    messages.py     Raft's messages
    shown.py        what strangers sent, fit for a message or a log line
"""
