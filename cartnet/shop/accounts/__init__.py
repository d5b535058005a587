"""Accounts, logins, passwords and staff rights.

Read in this order::

    calls.py           the API calls and their arguments
    tables.py          the tables of accounts, staff and API tokens
    commands.py        the log entries that change them
    results.py         the results of those commands, and the API's responses
    rules.py           accounts and sessions in the state machine
    shard_rules.py     applies a shard's account commands, including resets
    erasure.py         erases deleted accounts, and guests who have left
    directory.py       the state machine that assigns usernames to shards
    assigner.py        handles the directory's calls that find and assign shards
    access_notices.py  tells the owner about new staff, tokens and passwords
    login_changes.py   queues changes of logins, to report those of staff
    staff_rules.py     staff rights and API tokens in the state machine
    machine.py         lists the tables, and passes each command to its rule
    usernames.py       validates usernames and detects confusable ones
    passwords.py       hashes passwords off the reactor
    common_passwords.py  recognises passwords that are easy to guess
    other_shards.py    records the other shards on which an account has orders
    logins.py          handles login, logout and whoami
    email_lookup.py    finds the accounts that have an email address
    handlers.py        handles account calls in their group
    routes.py          routes account calls at a balancer
    login_route.py     routes a login, by username or by email address
    client_address.py  adds the client's address to a call's arguments
    shard_locator.py   finds and caches the shard of a username
    staff_handlers.py  handles staff and token calls in the inventory
    staff_routes.py    routes staff and token calls at a balancer
    operator.py        creates the operator's account
    password_file.py   the file with the operator's first password
    apps/              the keys of apps that use WooCommerce's API
    totp/              the second factor of the operator and staff
"""
