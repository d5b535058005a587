"""The console's three-way merge of lists, on random edits by two people."""

import json
import subprocess
from itertools import combinations
from pathlib import Path
from random import Random
from typing import Any

import pytest

from tests import cases

pytestmark = pytest.mark.standard

SCRIPT = Path(__file__).parents[3] / "web_console/js/operator/settings/merge.js"
MERGE = """
import { json } from "node:stream/consumers";
const { mergeRows } = await import(process.argv[1]);
const keys = [(row) => row.url, (row) => row.name];
const results = (await json(process.stdin)).map((lists) => mergeRows(...lists, keys));
console.log(JSON.stringify(results));
"""
FIELDS = ("url", "name", "price", "note")

type Rows = dict[str, dict[str, Any]]
"""A list in its order. The merge never sees the ids, and must recognise the rows."""


def merge_all(triples: list[tuple[Rows, Rows, Rows]]) -> list[dict[str, Any]]:
    lists = [[[*rows.values()] for rows in triple] for triple in triples]
    command = ["node", "--input-type=module", "-e", MERGE, SCRIPT.as_uri()]
    output = subprocess.check_output(command, input=json.dumps(lists), text=True)
    return list(json.loads(output))


def new_row(random: Random, row_id: str) -> dict[str, Any]:
    return {"url": f"/{row_id}", "name": row_id, "price": random.randrange(3)}


def edit(random: Random, base: Rows) -> Rows:
    rows = [(row_id, dict(row)) for row_id, row in base.items()]
    key = random.choice(("url", "name"))  # A row that changed both would be a new one.
    for _ in range(random.randrange(5)):
        action = random.choice(("add", "remove", "move", "move", key, "price", "note"))
        added = f"new{random.randrange(4)}"  # Both people may add the same row.
        if action == "add" and added not in dict(rows):
            rows.insert(random.randint(0, len(rows)), (added, new_row(random, added)))
        elif rows and action != "add":
            index = random.randrange(len(rows))
            row_id, row = rows.pop(index)
            if action == "move":
                index = random.randint(0, len(rows))
            elif action in FIELDS and row_id in base:
                row[action] = f"{row_id} {random.randrange(2)}"
            if action != "remove":
                rows.insert(index, (row_id, row))
    return dict(rows)


def expected_rows(base: Rows, mine: Rows, theirs: Rows) -> tuple[Rows, set[str]]:
    """Return the merged rows in any order, and the ids of those in conflict."""
    rows, conflicts = {}, set()
    for row_id in base | mine | theirs:
        old, my, their = (each.get(row_id) for each in (base, mine, theirs))
        if my and their:
            rows[row_id] = {}
            for name in my | their:
                was, a, b = (each.get(name) for each in (old or {}, my, their))
                rows[row_id][name] = b if a == was else a
                if len({was, a, b}) == 3:
                    conflicts.add(row_id)
        else:
            if row := (their if my == old else my):
                rows[row_id] = row
            if old not in (my, their) and my != their:
                conflicts.add(row_id)
    return rows, conflicts


def check_order(
    order: list[str], is_in_conflict: bool, base: Rows, mine: Rows, theirs: Rows
) -> None:
    if theirs == base and [*theirs] == [*base]:
        assert order == [*mine]
    if mine == base and [*mine] == [*base]:
        assert order == [*theirs]
    shared = [row_id for row_id in base if row_id in mine and row_id in theirs]
    were_both_moved = all(
        [row_id for row_id in each if row_id in shared] != shared
        for each in (mine, theirs)
    )
    assert were_both_moved or not is_in_conflict
    for a, b in combinations(shared, 2):
        merged, my, their = (
            [*ids].index(a) > [*ids].index(b) for ids in (order, mine, theirs)
        )
        assert merged == (my if is_in_conflict else my or their)


def test_no_edit_is_lost_without_a_conflict() -> None:
    triples = []
    for seed in range(cases(10_000)):
        random = Random(seed)
        base = {
            row_id: new_row(random, row_id)
            for row_id in "abcdef"[: random.randrange(7)]
        }
        triples.append((base, edit(random, base), edit(random, base)))

    results = merge_all(triples)

    for (base, mine, theirs), result in zip(triples, results, strict=True):
        rows = dict(locate(each, mine, theirs) for each in result["rows"])
        conflicts = {locate(each, mine, theirs)[0] for each in result["conflicts"]}
        assert len(rows) == len(result["rows"])
        assert (rows, conflicts) == expected_rows(base, mine, theirs)
        check_order([*rows], result["isOrderInConflict"], base, mine, theirs)
    assert any(each["conflicts"] for each in results)
    assert any(each["isOrderInConflict"] for each in results)


def locate(row: dict[str, Any], mine: Rows, theirs: Rows) -> tuple[str, dict[str, Any]]:
    """Return the id and the value of a row that the merge gives by its index."""
    rows, index = (mine, row["mine"]) if row["mine"] >= 0 else (theirs, row["theirs"])
    row_id = [*rows][index]
    return row_id, rows[row_id] | row.get("changes", {})
