"""Years of maintenance in minutes, while customers shop and leaders are killed.

Read in this order::

    hosts.py     adds, removes and restarts hosts, each of which is one process
    clients.py   the shoppers, and the time that they wait
    scenario.py  the maintenance steps
    __main__.py  the command line
"""
