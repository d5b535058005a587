"""The server and the tools work in a locale that knows only ASCII."""

import json
from pathlib import Path

from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually

ASCII = {"LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0"}

SETTINGS = """
[operator]
password = a long enough password
[shop]
name = Café Müller  # our name
"""


def test_server_and_tools(tmp_path: Path) -> None:
    """Names and paths outside ASCII crash no command, and warnings are shown."""
    cluster = ProcessCluster(tmp_path, {"lb": 1, "s1": 1, "it": 1})
    cluster.environment = ASCII
    path = tmp_path / "cartnet.ini"
    folders = "name = test\ndata = données\nlogs = журнал\n"
    path.write_text(
        path.read_text().replace("name = test\n", folders) + SETTINGS, "utf-8"
    )
    (tmp_path / "thé.csv").write_text("id,name,price,stock\nA,Thé 🍵,0.01,2\n", "utf-8")

    def run(*arguments: str) -> str:
        done = cluster.tool(*arguments)
        assert done.returncode == 0, done
        return done.stdout

    shown = cluster.tool("config")
    assert "name = Café Müller  # our name\n" in shown.stdout
    assert "data = données\n" in shown.stdout
    assert "warning: cartnet.ini: [shop] name: the #" in shown.stderr
    try:
        cluster.start_all()
        cluster.wait_for_output("all", "serving after")
        assert "warning  cartnet.ini: [shop] name: the #" in cluster.out("all")
        run("import-catalog", "thé.csv")
        assert "Thé 🍵" in run("export-catalog")
        assert json.loads(run("ctl", "json", "status", "it0"))
        assert "sauvé.zip" in run("backup", "sauvé.zip")
        cluster.terminate()
        eventually(lambda: cluster.processes["all"].poll(), "the server stops")
    finally:
        cluster.kill_all()
    assert cluster.out("all").endswith("stopped; data is in données/\n")
    assert "[shop] name: the #" in "".join(
        log.read_text("utf-8") for log in (tmp_path / "журнал").iterdir()
    )
    assert r"Th\u00e9" in run("databases", "--rows", "9")
    run("check")
    run("restore", "--data", "restauré", "sauvé.zip")
    assert "clés" in run("certs", "clés")
