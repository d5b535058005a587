"""Checks that a cluster keeps its guarantees.

Read in this order::

    workload/   simulated customers, and checks on the responses they get
    simulator/  whole clusters on simulated time, network and disks
    offline/    ``cartnet check``, which examines a stopped cluster's files
    live/       ``cartnet check --live``, which tests a running cluster
"""
