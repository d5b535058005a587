"""``cartnet check --live``: runs a workload against a real cluster and checks it.

The customers come from :mod:`cartnet.verification.workload`. They use only their own
accounts and items, and the items are removed at the end.

Read in this order::

    options.py       the command-line options
    command.py       the entry point, from options to exit status
    observations.py  everything that a run records
    findings.py      collects violations without stopping the run
    output.py        writes output files atomically
    run.py           one run, from the first login to the final reads
    recipient.py     makes up the address that the shop's settings require
    hosts.py         creates the customers' connections to the cluster
    observer.py      polls replicas for their role and digest
    chaos.py         injects faults through the admin line
    final_checks.py  the liveness checks, final reads and clean-up
    evaluation.py    turns the observations into a report
    end_state.py     checks the final orders and stock against the history
    statistics.py    call counts and latencies
    outages.py       how long each group was unresponsive
    history_file.py  writes the history as JSON lines
    page.py          the HTML report
    style.py         the HTML report's style sheet
    timeline.py      the HTML report's SVG timeline
"""
