"""Failures of processes, connections and the database server."""
