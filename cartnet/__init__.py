"""A sharded, replicated shop backend in one twistd plugin.

Each package may import only those below it::

    __main__.py    python -m cartnet
    tools/         the cartnet command
    verification/  the simulator, and checks of real clusters
    tap.py         twistd cartnet: the only module that imports the reactor
    server/        assembles a process
    web/           the console: HTTP, WebSockets and pages
    ops/           the admin line and scheduled backups
    supervisor/    starts, stops and pauses replicas
    postgres/      PostgreSQL in place of replicas
    importer/      reads spreadsheets, and imports the catalogue from them
    shop/          one folder for each feature of the shop
    config/        cartnet.ini and the command line
    storage.py     keeps a documented import working
    replication/   a replicated state machine over SQLite
    base/          errors, limits, versions, logs and the environment's interfaces
"""

__version__ = "0.15.0"
"""The release. Code with a format version of its own appends a label to it."""
