"""What each kind of group answers on its replica ports, on top of its log.

Read in this order::

    asked.py             a request as the method of its call gets it
    answering.py         what all kinds have in common: dispatch, deadlines, sessions
    duties.py            what a group's leader sees to: the group's id, right dates
    shard.py             a shard: accounts, sessions, carts, orders
    order_calls.py       a shard's orders, for their users and for balancers
    event_reports.py     tells the inventory how many events of orders there are
    offers.py            new arguments, offered before anybody sends them
    cart_feed.py         each session's cart as it changes, from any replica
    account_calls.py     accounts: made, changed and forgotten, and lost passwords
    logins.py            login, logout, whoami
    idleness.py          sessions that end when nobody uses them
    tokens.py            what a login gives, and what it tells of a device later
    passwords.py         argon2id off the reactor, few at once
    throttle.py          delays for those who try too often
    inventory.py         the inventory: takes, and over the next ones all else
    item_calls.py        items, for everybody and for those who change them
    staff_calls.py       programs' tokens, and shoppers' rights
    place_feed.py        tells of new places in the feed of orders
    operator.py          the operator's account and its first password
    password_file.py     where that is kept until it is told
    rounds.py            who watches a feed, and when it looks for news for them
    feed.py              what changed since a revision, from any replica
    directory.py         a balancer: homes out of its log, the shop out of its router
    router.py            the whole shop API, each call to the group that decides it
    routing.py           the groups, and which one a session is of
    missing_shards.py    shards that hold data but are not in the configuration
    rights.py            whose session it is, and what they may do
    users.py             whose session it is, remembered for the next two
    audit.py             which calls the audit log has, and what it says of them
    rates.py             how often an address and an account may call
    guarded.py           a watch of staff's, which ends with the session
    shard_ids.py         which shard an order is on
    order_routes.py      the balancer's part in orders: which shard, who asks
    order_feed.py        what has become of all shards' orders, in one order
    shared_read.py       one read of the inventory for all who ask at once
    account_routes.py    the balancer's part in accounts: whose, and who asks
    homes.py             which shard a username lives on
    staff_routes.py      the balancer's part in staff
    catalogue_routes.py  the balancer's part in the catalogue
    catalogue.py         a balancer's copy of the inventory
    catalogue_feed.py    watch_inventory out of that copy
    pricing.py           a cart with the names and prices of that copy
    currency.py          finds the shop's currency, and records it in a log
    shop_info.py         what everybody may know of the shop

Commands go to a :class:`~cartnet.shop.store.Store`, answers to a listener. Who leads,
who is asked and how bytes travel are other packages' affair.
"""
