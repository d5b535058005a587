"""The client of a Raft group: connections, leader search, retries and watches.

Read in this order::

    interfaces.py     the client interfaces that request handlers depend on
    group.py          :class:`GroupClient`, the entry point of this package
    outcome.py        decides whether to retry, and which error to report (pure)
    member_links.py   keeps a link to each member and searches for the leader
    leader_hint.py    tracks which member is believed to lead (pure)
    link.py           one authenticated connection, shared by all calls
    member_dialer.py  opens and authenticates such connections
    watch.py          a subscription that fails over to another member
    discovery.py      polls the groups for membership changes
    survey.py         asks several replicas, and tells slow ones from absent ones
"""
