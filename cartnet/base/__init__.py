"""Foundations that every other package uses.

Read in this order::

    errors.py          the error codes of all interfaces
    versions.py        the format versions of files, tables and messages
    limits.py          size and time limits that several modules share
    environment.py     interfaces to the clock, randomness, network, disk and threads
    dbapi.py           the part of Python's database API that cartnet uses
    stripe_api.py      the part of Stripe's API that the shop uses
    resources.py       finds the files that ship with the package
    manual.py          lets messages refer to the manual
    docstrings.py      reads the texts of classes and fields, for the API's reference
    timeouts.py        timeouts, sleeps, backoff and concurrency for Deferreds
    http_failures.py   reads why an HTTP request failed, and when to try again
    private_networks.py  refuses connections to private addresses
    process_clock.py   a clock that stands still while its process is stalled
    lazy_imports.py    loads a large, seldom used part in a thread
    child_process.py   starts child processes with limited memory
    worker_process.py  runs functions in such a child, one call at a time
    disk_room.py       refuses a copy that would fill a disk
    escapes.py         makes untrusted text safe for messages and logs
    folded_text.py     removes case and accents from text, for comparisons
    excerpts.py        shortens a text at a word
    short_ids.py       shortens an id, and keeps it unique with a hash
    spellings.py       finds probable spellings of one option or value
    arithmetic.py      percentages, and rounding and splitting of amounts
    counters.py        a helper for counting open connections and the like
    currencies.py      the decimals of each currency, and amount formatting
    timezones.py       checks the names of time zones
    translatable.py    marks messages for translation
    translations.py    reads and checks the .po files
    i18n.py            texts, money, numbers and dates in the shop's language
    contact.py         the fields of an order's contact
    path_segments.py   item ids and category names in the paths of pages
    categories.py      the paths of nested categories
    log_status.py      reports the log entries that could not be written
    logs/              log files, the audit log and terminal output
"""
