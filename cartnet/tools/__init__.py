"""The one-shot tools of the console script ``cartnet``.

Read in this order::

    main.py       the command line
    ctl.py        one admin command, over the admin port
    pinning.py    TLS to that port
    remote.py         the same, over a console's HTTP API
    reacting.py       a reactor that runs no longer than a tool
    web.py            one operator's session at a console
    talk.py       the line protocol, typed by hand
    databases.py  what every replica's file holds
    check.py      the guarantees, held against the files of a stopped cluster
    check_files.py    copies of the files, made while nobody writes
    check_logs.py     S1 to S3
    check_states.py   S4
    check_shop.py     S6 to S9
    check_orders.py   S8: what becomes of orders
    check_report.py   a line a guarantee
    live/         check --live: customers of a running cluster
    check_help.py     what --help says, apart because the check loads slowly
    backing_up.py     a running shop into one file
    live_shop.py      keeps a restore from replacing a running shop by accident
    restoring.py      and back
    backup_file.py    that file
    backup_coverage.py      whether a backup has every shard that it refers to
    backup_verification.py  backup --verify: a trial restore
    recover.py    a group without a majority goes on from one file
    recover_files.py  what each of its files knows
    losses.py     what a restore or a recovery has lost, and others remember
    auditing.py   their lines in the audit log, and a backup's
    copying.py    a whole shop from files into a database, or back
    copy_reading.py   a group's tables, out of its files
    copy_checking.py  whether copies of all groups are a shop
    copy_settling.py  no order is under way, or taken and unknown
    copy_making.py    files to start on
    copy_group.py     one group's tables, on their way
    simulate.py   whole clusters in simulated worlds
    simulate_options.py   what can be asked of that, apart likewise
    catalogue.py  a shop's own file becomes the catalogue, and comes back
    catalogue_options.py  what can be asked of that, apart likewise
    importing.py      it gets there as a whole
    putting.py        it gets there item by item, where the inventory is older
    asking.py     the shop as its operator asks it, for as long as it takes
    certificates.py   for TLS between the cluster\'s processes
    balancer.py   a blocking connection to a balancer
    option_types.py   numbers on the command line
    files.py      where the replicas' files are
    failure.py    how a tool says that it cannot
"""
