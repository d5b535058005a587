"""A scripted fake balancer that serves a real socket from a thread."""

import json
import socket
import threading
from collections.abc import Callable
from types import TracebackType
from typing import Any

Responder = Callable[[dict[str, Any]], dict[str, Any] | None]


class FakeBalancer:
    """Answers each request with the result of ``respond``, or disconnects on None.

    :ivar requests: every request received, across all connections.
    """

    def __init__(self, respond: Responder) -> None:
        self.requests: list[dict[str, Any]] = []
        self._respond = respond
        self._listening = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listening.getsockname()[1]}"
        self._thread = threading.Thread(target=self._serve, daemon=True)

    def __enter__(self) -> FakeBalancer:
        self._thread.start()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        self._listening.shutdown(socket.SHUT_RDWR)
        self._listening.close()
        self._thread.join(10)

    def _serve(self) -> None:
        while True:
            try:
                connection, _ = self._listening.accept()
            except OSError:
                return
            with connection, connection.makefile("rwb") as lines:
                for line in lines:
                    request = json.loads(line)
                    self.requests.append(request)
                    response = self._respond(request)
                    if response is None:
                        break
                    lines.write(json.dumps({"id": request["id"], **response}).encode())
                    lines.write(b"\n")
                    lines.flush()


def error(code: str, **details: Any) -> dict[str, Any]:
    return {"error": {"code": code, "message": f"it is {code}", "details": details}}


class FakeShop:
    """A ``respond`` function that behaves like a working shop.

    :ivar before: canned responses, which are returned first for item writes.
    :ivar staged: the uploaded parts of each import, by batch.
    """

    def __init__(self, *before: dict[str, Any] | None) -> None:
        self.before = list(before)
        self.items: dict[str, dict[str, Any]] = {}
        self.staged: dict[str, dict[int, list[dict[str, Any]]]] = {}
        self.revision = 0

    def __call__(self, request: dict[str, Any]) -> dict[str, Any] | None:
        call, args = request["call"], request["args"]
        if call == "login":
            if args != {"username": "operator", "password": "correct horse"}:
                return error("unauthenticated")
            return {"ok": {"session": "it.x", "user": "operator"}}
        if call == "list_sales":
            return {"ok": {"sales": []}}
        if call == "get_shop":
            return {"ok": {"currency": None, "decimals": 2}}
        if call == "get_shop_id":
            return {"ok": {"id": "shop"}}
        if call == "find_last_imports":
            return {"ok": {"items": [], "sold": [], "shop_id": "shop"}}
        if call == "list_items":
            return {"ok": {"revision": 0, "items": self.listed, "next": None}}
        if call == "get_items":
            return {"ok": {"revision": 0, "items": []}}
        if self.before:
            return self.before.pop(0)
        if call == "stage_items":
            parts = self.staged.setdefault(args["batch"], {})
            parts[args["part"]] = args["items"]
            return {"ok": {"batch": args["batch"], "part": args["part"]}}
        assert call == "import_items"
        return {"ok": self._imported(args)}

    @property
    def listed(self) -> list[dict[str, Any]]:
        """All items, in the format of a response."""
        return [
            {name: each for name, each in item.items() if name != "item"} | {"id": id_}
            for id_, item in self.items.items()
        ]

    def _imported(self, args: dict[str, Any]) -> dict[str, int]:
        parts = self.staged[args["batch"]]
        assert sorted(parts) == list(range(args["parts"]))
        items = [item for part in parts.values() for item in part]
        added = sum(item["item"] not in self.items for item in items)
        if not args["check"]:
            if args["replace"]:
                given = {item["item"] for item in items}
                for gone in self.items.keys() - given:
                    del self.items[gone]
            for item in items:
                self._put(item)
        counts = {"added": added, "changed": len(items) - added}
        return {"revision": self.revision, "unchanged": 0, "removed": 0, **counts}

    def _put(self, item: dict[str, Any]) -> None:
        self.items[item["item"]] = self.items.get(item["item"], {}) | item
        self.revision += 1
