"""The ``cartnet`` command.

The checks behind ``cartnet check`` are in :mod:`cartnet.verification`.

Read in this order::

    main.py                the entry point, which reports errors
    commands/              each subcommand's arguments and its run function
    progress.py            shows the current step and warnings
    ctl_http.py            cartnet ctl --url
    databases.py           cartnet databases
    certificates.py        cartnet certs
    translations.py        cartnet translations
    simulate.py            cartnet simulate
    catalogue.py           cartnet import-catalog and export-catalog
    sample.py              cartnet sample
    operator_client.py     calls the shop as its operator, with retries
    line_client.py         connects the operator client to a balancer
    http_client.py         connects the operator client to a web server
    rehearsal.py           keeps commands from reaching the outside for a rehearsal
    audit.py               writes a command to the audit log
    copy_pictures/         cartnet copy-pictures
    doctor/                cartnet doctor
    init/                  cartnet init
    backup/                cartnet backup, restore, recover and copy
"""
