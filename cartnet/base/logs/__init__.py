"""Log files, the audit log, terminal output and latency statistics.

Read in this order::

    terminal.py     output to the terminal that started the process
    loggers.py      one log file per replica, and one for the process
    audit.py        the records of the audit log
    log_file.py     a rotating file that several processes can append to
    rate_limit.py   limits the lines that unauthenticated clients can cause
    wait_notice.py  says what a process is waiting for
    latencies.py    recent rates and latency quantiles
"""
