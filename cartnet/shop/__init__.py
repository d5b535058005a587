"""The shop as replicated state machines: functions of objects and commands.

Read in this order::

    state.py         what the machines keep: a struct a table
    layout.py        how objects lie in tables
    tables.py        objects in memory, and the tables that follow them
    rows.py          the rows by which these have to change
    commands.py      what goes in, as it stands in a log entry
    inventory_commands.py    the same for the inventory
    answers.py       what comes out
    store.py         the port behind which a group's objects are, whatever keeps them
    machine.py       what the three machines have in common
    group.py         every machine's: its id, log time, and the tables' version
    directory.py     the balancers' machine: which shard a username lives on
    accounts.py      accounts and sessions, which end with log time
    leaving.py       what is forgotten of guests and of deleted accounts
    keys.py          answers once per idempotency key
    shard.py         a shard's machine, over the next ones
    people.py        what it does for accounts
    carts.py         items and quantities, frozen while a checkout is undecided
    orders.py        begun, then placed or forgotten
    fulfilment.py    paid, packed, shipped, cancelled
    order_events.py  each of which is a numbered event
    order_views.py   the parts of an order that each audience may see
    adoption.py      moves a guest's orders to the account that the guest creates
    currency.py      the currency that a group has recorded
    contacts.py      who gets an order
    finding.py       searches among orders
    checkouts.py     what shards and the inventory tell each other
    inventory.py     the inventory's machine, over the next ones
    catalogue.py     items, stock and revisions
    importing.py     catalogues that count as a whole
    takings.py       the decision of a checkout: all lines or none
    feed.py          the places of all shards' events, and how far receivers are
    undelivered.py   mails that were deferred or have failed
    staff.py         who may do what
    books.py         whether stock is conserved

No clock, no randomness, no float; every search whose order matters is ordered. What
depends on state is decided here and returned, never raised, before the first write.
"""
