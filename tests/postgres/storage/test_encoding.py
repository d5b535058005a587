"""A shop in a database whose encoding is not UTF8."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from cartnet.config.configuration import parse
from cartnet.tools.doctor.findings import Level
from cartnet.tools.doctor.storage import check_database
from tests.postgres.processes import OPERATOR, process
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient
from tests.system.probes import request

MANUAL = Path(__file__).parents[3] / "docs/operator/postgresql.md"
EXTRA = f"[operator]\npassword = {OPERATOR}\n"


def create(server, name, encoding, owner="postgres"):
    provider = "LOCALE_PROVIDER libc" if server.has_icu else ""
    options = f"TEMPLATE template0 ENCODING '{encoding}' {provider} OWNER {owner}"
    return server.database(name, options).replace("postgres@", f"{owner}@")


def order(cluster, name):
    """Order in somebody's name, without retrying the checkout."""
    with RetryingClient("", cluster.balancers) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "A", "quantity": 1})
    with LineClient(cluster.balancers[0]) as line:
        contact = {"name": name, "email": "a@example.org"}
        line.call("checkout", {"contact": contact}, session=guest.session, key="k")


def customers(cluster):
    with RetryingClient("operator", cluster.balancers, OPERATOR) as operator:
        operator.log_in()
        return {
            each["contact"]["name"] for each in operator.call("find_orders")["orders"]
        }


def problems(cluster):
    with RetryingClient("operator", cluster.balancers, OPERATOR) as operator:
        operator.log_in()
    _, body = request(cluster, "/api/v1/cluster", session=operator.session)
    return {each["kind"]: each["text"] for each in json.loads(body)["problems"]}


@pytest.mark.standard
@pytest.mark.parametrize(
    ("encoding", "levels"),
    [
        ("UTF8", []),
        ("SQL_ASCII", [Level.WARNING]),
        ("LATIN1", [Level.FAILED]),
        ("EUC_JP", [Level.FAILED]),
    ],
)
def test_doctor_names_the_encoding(server, encoding, levels):
    url = create(server, f"doctor_{encoding}".lower(), encoding)
    text = f"[cluster]\nengine = {url}\n[balancer]\nreplicas = 127.0.0.1:1\n"

    findings = check_database(parse(text, "cartnet.ini"))

    assert [f.level for f in findings if f"encoding {encoding}," in f.text] == levels


def test_sql_ascii_stores_every_name(server, tmp_path):
    with process(tmp_path, create(server, "bytes", "SQL_ASCII"), EXTRA) as cluster:
        order(cluster, "Łucja 李")
        assert customers(cluster) == {"Łucja 李"}
        assert "encoding_warning" not in problems(cluster)


def test_latin1_is_a_problem_that_the_manual_solves(server, tmp_path):
    for name in ("old", "restored", "new"):
        (tmp_path / name).mkdir()
    server.sql("CREATE ROLE cartnet LOGIN")
    url = create(server, "shop", "LATIN1", "cartnet")
    with process(tmp_path / "old", url, EXTRA) as cluster:
        order(cluster, "Zoë")
        with pytest.raises(ErrorResponse):
            order(cluster, "Łucja")
        text = eventually(
            lambda: problems(cluster).get("encoding_warning"), "a problem"
        )
        assert "the encoding LATIN1" in text
        doctor = cluster.tool("doctor")
        assert (doctor.returncode, text in doctor.stdout) == (1, True)
        assert cluster.tool("backup", "../shop.backup").returncode == 0

    other = create(server, "restored_latin1", "LATIN1")
    target = ProcessCluster(tmp_path / "restored", {"lb": 1}, engine=other)
    restored = target.tool("restore", "../shop.backup")
    assert restored.returncode == 0, restored.stderr
    with process(tmp_path / "restored", other, EXTRA) as cluster:
        assert customers(cluster) == {"Zoë"}

    [script] = re.findall(r"(?s)```sh\n(createdb .*?)```", MANUAL.read_text("utf-8"))
    environment = {
        "PATH": f"{server.bin}:{os.environ['PATH']}",
        "PGHOST": "127.0.0.1",
        "PGPORT": str(server.port),
        "PGUSER": "postgres",
    }
    subprocess.run(
        ["bash", "-eo", "pipefail", "-c", script], env=environment, check=True
    )
    with process(tmp_path / "new", f"{url}_utf8", EXTRA) as cluster:
        order(cluster, "Łucja")
        assert customers(cluster) == {"Zoë", "Łucja"}
        assert "encoding_warning" not in problems(cluster)
        assert cluster.tool("doctor").returncode == 0
