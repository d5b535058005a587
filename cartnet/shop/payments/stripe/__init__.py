"""Card payments through Stripe's hosted Checkout Sessions.

Read in this order::

    library.py   implements base/stripe_api.py with Stripe's own library
    problems.py  remembers a rejected key or webhook, for the owner
    service.py   keeps orders in step with their sessions, and handles events
    refunds.py   sends refunds, and records their state
    tasks.py     finds a shard's sessions to end and refunds to send
    job.py       the background job that runs those tasks and replays events
"""
