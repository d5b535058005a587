"""Shared code with which the shop's features define and handle their API calls.

Read in this order::

    call.py               the definition of a call
    sender.py             sends a call and decodes its response
    field_types.py        the types and limits of argument values
    annotations.py        annotations of arguments, such as trusted or safe to log
    arguments.py          helpers for defining and describing arguments
    argument_versions.py  the format version that a request's arguments need
    decoder.py            decodes and validates arguments
    calls.py              the calls that belong to no feature
    identity.py           the calls that identify a caller
    responses.py          the responses that belong to no single feature
    errors.py             the errors that several features raise
    admin_commands.py     the commands of the admin line
    request_context.py    a decoded request with its caller and deadline
    new_secret.py         generates the secret that a call returns
    dispatcher.py         passes a request to its handler
    leader_tasks.py       background tasks of a group's leader
    audit.py              writes calls to the audit log
    session_cache.py      caches the user of a session, for audit and rate limits
    idle_sessions.py      keeps active sessions from expiring as idle
    throttle.py           delays repeated logins and registrations
    feeds.py              the base classes of feeds and their subscriptions
    poller.py             runs a poll on demand, merging bursts of requests for it
    session_watch.py      ends a watch when its session ends
    shared_read.py        shares one read among concurrent callers
"""
