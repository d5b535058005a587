"""A deterministic simulator: the cluster on simulated time, network and disks.

The same seed always produces the same history.

Read in this order::

    world.py             hosts whose environment is determined by one seed
    process.py           a process that can be paused and killed
    clock.py             time that jumps from one event to the next
    network.py           links with delays, losses and cuts
    transport.py         a TCP transport for Twisted protocols
    endpoints.py         listening ports and connection attempts
    disk.py              in-memory SQLite with latency and power cuts
    release.py           loads the previous release for upgrade tests
    release_adapter.py   builds the replicas and clients of that release
    stripe.py            a Stripe account with outages and unreliable webhooks
    stripe_disputes.py   the banks that dispute Stripe payments
    stripe_connection.py  one process's connection to the simulated Stripe
    withdrawals.py       withdrawals from purchases, and an unreliable mail server
    product_reviews.py   checks reviews, consent and the requests for reviews
    visits.py            web servers that count visits, lose replies and get killed
    visit_model.py       a reference model of the counts of visits
    offsite/             an unreliable bucket, its uploaders and their checks
    cluster.py           real replicas, one per simulated host
    catalogue_limits.py  lowers limits, so that a few items count as a large catalogue
    options.py           the options of a run, drawn from its seed
    faults/              fault injection
    checks/              invariants and reference models
    rare_paths.py        counts rare code paths by their log messages
    run.py               one run: inject faults, heal them, check the results

The customers and the checks on their responses are in
:mod:`cartnet.verification.workload`. The simulator passes its own
:class:`~cartnet.base.environment.Environment` to the production classes, which never
import the simulator.

``docs/developer/proof.md`` gives the simulator's main limits. These are the others:

- A sync that fails loses no data. Only a power cut loses unsynced transactions.
- Files are deleted only just after all members were in contact, and no member is
  removed while a file is lost.
- No minority stays faulty in an added shard, during an upgrade or a change of members,
  or while a file is lost. Liveness is not checked while other groups cannot reach a
  leader.
- Scripted tests of recovery do not check the invariants.
- Starved shops with Stripe always have the default ``request_timeout``. A cancellation
  there makes seven calls in a row, so with a timeout of one second, the response to
  every retry can come too late.
- Messages that arrive in one read from the network are inspected together, so a wrong
  state between two of them is missed.
- Only invariant R4 checks that preferring the lowest address as leader never elects an
  outdated replica. Only storms and
  ``tests/simulator/replication/test_leader_stability.py`` always check that a healthy
  group soon has a leader.

Random simulations leave this code to unit tests and system tests:

- the expiry of guests, second factors, common passwords, password resets, changes of
  passwords, changes of staff, and the removal and expiry of tokens;
- payment limits: a method's minimum total and shipping methods, and the limit on unpaid
  units;
- required contact details, ``merge_cart``, ``view_order``, moving an order back to the
  cart, and transfers' QR codes;
- app keys, product ids, ``page_orders``, pages, redirects, webhooks, alerts, and mail
  that is not about withdrawals or reviews;
- uploads of reviews, the public reads of reviews and ratings, and the file of consents;
- unsubscribing by a link, and the lists of unsubscribed addresses;
- orders' sources, the expiry of visits, and each address's limit on new sources;
- the overview, takings, the stock summary, previews of sales, exports of personal data,
  and ``erase_order``;
- ``list_items``, ``list_item_ids``, ``get_shop``, ``get_shop_id``, and the calls that
  read accounts, rights, tokens, sales, codes, invoice series, the tax table, countries
  and Stripe's status;
- searches for buyers by text, and for orders by exact value, buyer, date, shipping
  method, hold or payment on delivery;
- invoices at shipment, PDF files, languages, time zones, and the storefront's settings;
- reading uploaded files, processing and replicating pictures, scheduled backups,
  rehearsals and TLS;
- copies and swaps by staff who lack the ``payments`` permission, new texts in swaps,
  and the warnings about additions;
- required or overlong texts, ``set_cart_texts``, arrivals that ``change_items`` refuses
  as too small, and pre-orders amid import jobs;
- lost shards, which only scripted runs simulate, and the review after a restore;
- staff's decisions about unmatched payments, and withdrawals during an upgrade;
- PostgreSQL, the web server, the admin port, the supervisor, the real password hash,
  slow clients, and the rule that users cannot see each other's data;
- the calculation of refunds, tax files, and prior prices over weeks or after clocks
  were set back;
- hidden or split items, descriptive item fields, adding and removing items with
  ``change_items``, text search and damaged search indexes;
- repairing a ledger that has lost entries;
- refunds from Stripe's dashboard, idempotency keys that Stripe forgets, refund webhooks
  that never arrive, refunds that are not owed, and the deadline of a bank transfer, a
  direct debit or an order that staff entered.
"""
