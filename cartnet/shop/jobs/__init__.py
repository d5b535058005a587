"""The building blocks of the background jobs that the inventory's leader runs.

Read in this order::

    context.py  the objects from which features build their jobs
    base.py     the base classes: a job polls every shard, or works through a queue
"""
