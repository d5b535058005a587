"""The shop's settings, which the inventory group stores and all processes follow.

Read in this order::

    model.py           the settings
    entries.py         their entries, such as tax rates and shipping methods
    entry_args.py      those entries as callers send them
    field_types.py     the values that settings accept
    tax_classes.py     translates the names of imported tax classes
    option_aliases.py  groups the spellings of options that the owner has merged
    upgrade.py         keeps newer settings safe during a rolling upgrade
    accent.py          derives readable colours from the accent colour
    calls.py           the API calls and their arguments
    languages.py       the languages that the owner can choose from
    proposal.py        proposes the first settings from the shop's country
    validation.py      merges changes into the settings, and validates the result
    opening.py         starts a new shop closed, and checks its first opening
    seller_fields.py   checks the address fields and the IBAN for e-invoices
    own_method.py      recognises a payment method of the owner's own, such as Venmo
    stripe_amounts.py  Stripe's currencies, minor units and minimum charges
    sample.py          the settings of a trial shop
    payment_details.py  finds changes to where customers send their money
    tables.py          the row that stores the settings
    commands.py        the commands that write that row
    rules.py           reads and saves them in the state machine
    machine.py         lists the tables, and passes each command to its rule
    handlers.py        the inventory group's handlers
    routes.py          forwards the calls from a balancer
    feed.py            sends each change to the other processes
    cache.py           a process's copy of the settings
    shop_currency.py   finds the currency that the configuration implies
    file_warning.py    warns when the configuration file does not fit the settings
    file_registry.py   compares the configuration files of all processes
"""
