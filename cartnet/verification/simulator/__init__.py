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
    release.py           loads an older release for upgrade tests
    release_adapter.py   builds the replicas and clients of 0.6.0 and later
    early_release_adapter.py  builds those of releases 0.1.0 to 0.5.0
    stripe.py            a Stripe account with outages and unreliable webhooks
    stripe_disputes.py   the banks that dispute Stripe payments
    stripe_connection.py  one process's connection to the simulated Stripe
    withdrawals.py       withdrawals from purchases, and an unreliable mail server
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
"""
