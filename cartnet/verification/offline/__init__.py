"""``cartnet check``: examines the files of a stopped cluster.

Read in this order::

    check.py    runs all checks
    files.py    copies and opens the replicas' files
    logs.py     checks one group's logs (S1 to S3)
    digests.py  checks one group's tables (S4)
    shop.py     checks that the groups agree (S6 to S9)
    orders.py   checks the history of orders (S8)
    report.py   prints the findings
    help.py     the text of --help, which loads quickly
"""
