"""Log files, the audit log, terminal output and latency statistics.

Read in this order::

    terminal.py    lines for the person who started it
    files.py       one readable log a replica, and one for the process
    audit.py       who has done what, in a log of its own
    log_file.py    a file that several processes may append to, of bounded size
    rate_limit.py  how many lines strangers may cause in it
    latencies.py   how long things took lately
"""
