"""Parses cartnet.ini and the command line.

This package does not use Twisted, clocks or sockets.

Read in this order::

    ini_text.py        decodes the file and detects common typing mistakes
    sections.py        splits the file into sections and validates values
    settings.py        declares a setting as an annotated dataclass field
    configuration.py   the whole configuration
    groups.py          the sections that list each group's replicas
    demo_defaults.py   completes a file that has no groups
    listeners.py       checks that the ports are distinct and protected
    shop.py            the [shop] section
    notifications.py   the [mail] and [webhook:NAME] sections
    stripe.py          the [stripe] section
    backups.py         the [backup] section
    bind_addresses.py  the [cluster] listen setting, for containers and NAT
    printer.py         prints the effective configuration
    cli_options.py     the command-line options
    peer_flags.py      configures one replica with --port and --peers
    placement.py       decides which replicas and ports one process runs
"""
