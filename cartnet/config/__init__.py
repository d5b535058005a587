"""Reads cartnet.ini and the command line.

Pure.

Read in this order::

    ini_text.py        decodes a file as editors save it
    sections.py        reads the values of one section
    configuration.py   the whole configuration
    shop.py            the [shop] section
    notifications.py   the [mail] and [webhook:NAME] sections
    bind_addresses.py  where replicas listen, if not at their own address
    printer.py         prints the configuration that is in force
    cli_options.py     the options of the command line
    peer_flags.py      configures one replica by --port and --peers
    placement.py       decides what one process runs
"""
