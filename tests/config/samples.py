"""The groups of a small, valid configuration file."""

GROUPS = """
[balancer]
replicas = 127.0.0.1:8005
[shard:s1]
replicas = 127.0.0.1:5005 127.0.0.1:5006
[inventory]
replicas = 127.0.0.1:7105
"""
