"""Continuous, encrypted off-site backups in a bucket (on S3 or in a folder).

One uploader, a child process of the inventory's leader, writes a *chain* of objects. A
chain starts with a *base*, which is a full backup of all Raft groups. Every few
seconds, the uploader adds a *round*, which holds the groups' new log entries. If a
chain cannot be continued, for example after an election or a gap in a log, a new chain
is started. If a shard is down after an election, no base can be made, so the new chain
starts as a copy of the last one. No object is ever changed and no chain has two
writers, so nothing needs a lock.

Read in this order::

    layout.py      the names and contents of the objects
    bucket.py      the interface of a bucket, and its implementation for a folder
    s3.py          its implementation for S3
    encryption.py  compresses and encrypts an object
    log_reader.py  turns the groups' new log entries into rounds
    source.py      reads the shop's data for the uploader
    chain.py       writes one chain
    last_chain.py  finds and copies the chain to continue while a shard is down
    uploader.py    starts chains, and keeps the newest one going
    pruning.py     deletes old chains
    other_shops.py warns of other shops in the bucket that may be the real one
    lost_chains.py finds a chain with writes that the shop has lost
    remedies.py    tells the operator what to do about such a chain
    end_lookup.py  asks the bucket for its newest chain while the shop starts
    second_server.py  tells a clone's chain from a shop's lost writes
    start_indexes.py  keeps the groups' log indexes until the bucket answers
    progress.py    what the uploader reports
    child.py       runs the uploader in a child process
    listing.py     lists a bucket's chains, and chooses the one to restore
    replay.py      turns a chain into an ordinary backup
"""
