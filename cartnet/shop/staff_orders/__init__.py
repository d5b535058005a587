"""Orders that staff enter, such as a phone order or a sale at a market.

Each belongs to a new guest, who is only a name, and has no account, session or cart.
Once it has begun, such an order takes the same steps as a customer's checkout.

Read in this order::

    calls.py       the API calls and their arguments
    routes.py      checks the rights, and finds the guest's shard
    handlers.py    begins the order in that shard, and waits for its saga
    machine.py     the commands that begin the order, and their rule
    follow_ups.py  decides whether an order can be replaced, or its units exchanged
    additions.py   decides whether an order can get an addition, and links the two
    adoption.py    lets a successor take its original's place among such orders
    shipping.py    checks that an exchange or an addition suits its shipping method
    draft_routes.py     reads everything that a draft depends on
    drafts.py           drafts a copy or an addition from its original
    exchange_drafts.py  drafts an exchange
    draft_terms.py      a draft's delivery, under the shop's present terms
    draft_discounts.py  carries an order's discount over to its copy
    draft_customers.py  takes a returning customer's details from her orders
    results.py     those drafts as the API returns them
    job.py         finishes the moves of payments, and the steps, that were interrupted
    reconciliation.py  corrects the restocks of exchanges after a restore
"""
