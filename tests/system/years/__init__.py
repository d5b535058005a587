"""What years do to a cluster, within minutes, while people shop and leaders die.

Read in this order::

    hosts.py     hosts that come and go, a process each
    people.py    who shops meanwhile, and how long they wait
    story.py     what is done, step by step
    __main__.py  the command line
"""
