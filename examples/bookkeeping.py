"""Record every order event in a SQLite ledger exactly once, despite any crash.

    python examples/bookkeeping.py TOKEN BOOK.sqlite HOST:PORT [HOST:PORT ...]

TOKEN is an API token with the right `orders`, from the operator's page or from
`create_token`. The addresses are those of the balancers. Each event and the feed's
cursor are saved in the same local transaction, so neither is ever stored without the
other.
"""

import itertools
import json
import socket
import sqlite3
import sys
import time


def follow(address: str, token: str, book: sqlite3.Connection) -> None:
    host, _, port = address.rpartition(":")
    known = book.execute("SELECT cursor FROM progress").fetchone()
    args = {"after": known[0]} if known else {}
    with socket.create_connection((host, int(port)), 5) as connection:
        connection.settimeout(60)
        request = {"id": 1, "call": "watch_orders", "args": args, "session": token}
        connection.sendall(json.dumps(request).encode() + b"\n")
        for line in connection.makefile("rb"):
            message = json.loads(line)
            if "error" in message:
                raise OSError(message["error"]["message"])
            if "event" in message:
                cursor = message["event"]["cursor"]
                order = (
                    message["event"]["order"] or {}
                )  # Null where its shard was lost.
                entry = cursor, order.get("id"), order.get("status"), order.get("total")
                with book:
                    book.execute("INSERT INTO entries VALUES (?, ?, ?, ?)", entry)
                    book.execute("REPLACE INTO progress VALUES (1, ?)", (cursor,))


if __name__ == "__main__":
    token, path, *balancers = sys.argv[1:]
    book = sqlite3.connect(path)
    book.execute("CREATE TABLE IF NOT EXISTS progress (one PRIMARY KEY, cursor)")
    book.execute("CREATE TABLE IF NOT EXISTS entries (event, id, status, total)")
    for address in itertools.cycle(balancers):
        try:
            follow(address, token, book)
        except TimeoutError:
            pass  # There were no events for a minute, or the balancer is down.
        except OSError as error:
            print(f"{address}: {error}", file=sys.stderr)
        time.sleep(0.2)
