"""Orders, their fulfilment and the feed of their events.

Read in this order::

    calls.py              the API calls and their arguments
    tables.py             the stored orders, events, holds, payments and feed offsets
    stages.py             derives an order's stage, for its row and its response
    commands.py           the commands that change an order
    results.py            orders and events as the API returns them
    links.py              the kinds of link from a copy to its original
    state.py              derives what an order owes, and what can be done with it
    rules.py              creates and reads orders in the state machine
    responses.py          builds the API's view of an order from its rows
    copies.py             finds the orders that staff have copied from an order
    owners.py             decides who owns an order, and transfers it
    kept.py               the orders that accounts list by their private links
    unit_counts.py        counts an order's units as sold, exchanged or owed
    return_plans.py       decides which units a refund or a cancellation restocks
    exchange_refunds.py   refunds an order, and ends the exchange that it names
    exchanges.py          finds the exchanges whose two orders no longer agree
    holds/                derives the reasons not to ship an order
    fulfilment.py         payment, shipping, cancellation and refund
    payment_sessions.py   reads how a Stripe Checkout session affects an order
    late_payments.py      recognises a late payment that a successor already has
    packing.py            limits the orders and the changes of the right `packing`
    app_holds.py          lets apps and other programs hold an order, and release it
    deadlines.py          reads and moves an unpaid order's deadline
    due_dates.py          starts the payment term of an order on invoice
    move_to_cart.py       cancels an unpaid order, and refills the cart
    corrections.py        corrects an order's contact and texts, and adds staff notes
    expectations.py       compares the values that a correction expects
    steps/                passes an order's changes on to its additions, and back
    swap_history/         an order's swaps, and the lines that it had before each
    invoicing.py          writes invoices and credit notes when an order changes
    events.py             the numbered events of a shard's orders
    contacts.py           encodes a customer's contact details
    contact_arguments.py  builds contact details from a call's arguments
    references.py         reads an order number from a transfer reference
    erased_references.py  the fingerprints that replace erased payment references
    next_number.py        lets staff raise the next order number
    search/               searches a shard's orders
    statuses.py           sums up an order's state in one word, as WooCommerce does
    views.py              the parts of an order that each audience may see
    handlers.py           handles order calls in a shard
    routes.py             routes order calls at a balancer
    missing_state.py      adds the state to the orders of an older shard
    merged_pages.py       merges several shards' pages of orders
    other_shards.py       reaches the other shards on which an account has orders
    shard_ids.py          finds the shard of an order id
    event_reports.py      reports a shard's event count to the inventory
    feed_offsets.py       assigns feed offsets in the inventory's state machine
    order_rule.py         the steps that surround every change of an order
    machine.py            lists the tables, and passes each command to its rule
    feed_handlers.py      handles the inventory's calls about feed offsets
    new_event_watch.py    tells readers that the feed has grown
    feed.py               reads and follows the feed of all orders
"""
