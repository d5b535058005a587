"""Cluster operations: the admin line, scheduled backups and command helpers.

Read in this order::

    option_types.py     argparse types for numbers and times
    ctl.py              cartnet ctl: sends one command to the admin line
    certificate_pin.py  connects to an ssl: port and checks its certificate
    operator_login.py   the password, code or token with which commands log in
    errors.py           the error that ends a command with a message
    output.py           helpers for the lines that commands print
    replica_files.py    finds the replicas' files
    rehearsal.py        reads whether those files are a rehearsal
    admin/              the admin line
    backups/            backup files, scheduled backups and off-site backups
"""
