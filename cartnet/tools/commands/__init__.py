"""One module for each subcommand of ``cartnet``.

In each, ``add_parser`` declares the arguments, and ``run`` returns the exit status.
``run`` also receives the configuration if the subcommand has ``--config``. It imports
any heavy modules itself, so that the other subcommands start without loading them.

Read in this order::

    options.py         the options that several subcommands share
    init.py            sets up a server for a public shop
    ctl.py             runs one admin command
    talk.py            sends JSON requests from the terminal to a shop
    databases.py       shows the tables in the replicas' files
    check.py           checks a shop against the guarantees
    copy.py            copies a shop to or from PostgreSQL
    backup.py          writes, verifies and lists backups
    restore.py         restores a backup
    recover.py         rebuilds a group from one surviving replica
    config.py          prints the configuration
    doctor.py          tests the configured services and folders
    import_catalog.py  imports items from a file
    copy_pictures.py   copies linked pictures into the shop
    certs.py           creates the cluster's TLS certificates
    export_catalog.py  exports the catalogue as a CSV file
    sample.py          loads or removes the sample catalogue
    translations.py    updates and checks .po files
    simulate.py        simulates a cluster under faults
"""
