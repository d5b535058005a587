"""Checks that a cluster keeps its guarantees.

Read in this order::

    workload/   simulated customers, and checks of what they saw
    simulator/  whole clusters on simulated time, network and disks
    offline/    cartnet check
    live/       cartnet check --live
"""
