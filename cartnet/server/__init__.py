"""Assembles a process.

This is the only package that connects all the others.

Read in this order::

    roles.py               creates the services of each role
    postgres_groups.py     creates the groups of a shop on PostgreSQL
    background_jobs.py     webhooks, mail and scheduled backups
    process.py             starts and stops one process
    system_environment.py  the real clock, randomness, network, disk and threads
    command_reactor.py     runs a reactor for the length of one command
"""
