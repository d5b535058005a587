"""Who is in the cluster, where, and how it is configured. Pure: no socket, no clock.

Read in this order::

    address.py        host:port, and the lexical order that decides who should lead
    groups.py         groups, members, the topology
    book.py           who the members are by now, as their logs say
    ini_text.py       encodings, line ends and common typing mistakes in an ini file
    settings.py       an ini file's sections, with errors that say what to do
    currency.py       currencies, and how their amounts are written
    shop.py           on which terms the shop sells
    receivers.py      webhooks and mail
    configuration.py  cartnet.ini -> Configuration
    effective.py      and back
    binding.py        where replicas listen, if not where others find them
    listening.py      Twisted's server endpoint strings
    wanted.py         what a command line asks for
    placement.py      that, held against the configuration: what one process runs
    original.py       the original's style: one replica by its port and peers
"""
