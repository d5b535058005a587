"""Tests for the command line of ``cartnet``."""

import contextlib
import io
import json
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

import cartnet
from cartnet.tools import catalogue as catalogue_tool
from cartnet.tools.main import main
from tests.system.clusters import free_ports
from tests.tools.balancers import FakeBalancer, FakeShop

INI = """
[cluster]
data = {data}
logs = {data}/logs
[balancer]
replicas = {balancer}
[shard:s1]
replicas = 127.0.0.1:5005
[inventory]
replicas = 127.0.0.1:7105
"""


class MainTests(SynchronousTestCase):
    """Exit statuses, standard output and standard error."""

    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir()
        self.ini = self.folder / "cartnet.ini"
        self.configure("127.0.0.1:8005")

    def configure(self, balancer: str) -> None:
        self.ini.write_text(INI.format(data=self.folder, balancer=balancer), "utf-8")

    def run_tool(self, tool: str, *arguments: str) -> tuple[int, str, str]:
        out, err = io.StringIO(), io.StringIO()
        with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
            status = main([tool, "--config", str(self.ini), *arguments])
        return status, out.getvalue(), err.getvalue()

    def run_until_exit(self, *arguments: str) -> tuple[int, str]:
        out = io.StringIO()
        with (
            contextlib.redirect_stdout(out),
            contextlib.redirect_stderr(out),
            self.assertRaises(SystemExit) as raised,
        ):
            main(arguments)
        assert isinstance(raised.exception.code, int)
        return raised.exception.code, out.getvalue()

    def test_version_and_help(self) -> None:
        """--version and --help work without a configuration."""
        self.assertEqual(
            self.run_until_exit("--version"), (0, f"cartnet {cartnet.__version__}\n")
        )
        status, text = self.run_until_exit("--help")
        self.assertEqual(status, 0)
        for tool in ("ctl", "databases", "config", "import-catalog"):
            self.assertIn(tool, text)

    def test_misuse(self) -> None:
        """An unknown subcommand or an invalid option exits with status 2."""
        self.assertEqual(self.run_until_exit("paint")[0], 2)
        self.assertEqual(self.run_until_exit()[0], 2)
        self.assertEqual(self.run_until_exit("databases", "--rows", "-1")[0], 2)

    def test_check_live(self) -> None:
        """Options of a live check need --live, and must be within their limits."""
        for option in (
            ("--seconds", "5"),
            ("--seed", "1795384920"),  # A Unix time, as the storm tests use.
            ("--report", "r.html"),
            ("--chaos",),
            ("--password-file", "p"),
        ):
            status, text = self.run_until_exit(
                "check", "--config", str(self.ini), *option
            )
            self.assertEqual(status, 2)
            self.assertIn(f"error: {option[0]} requires --live\n", text)
        for wrong in (("--seconds", "0"), ("--seconds", "1e9"), ("--users", "11")):
            self.assertEqual(self.run_until_exit("check", "--live", *wrong)[0], 2)
        status, text = self.run_until_exit("check", "--help")
        self.assertEqual(status, 0)
        self.assertIn("cartnet check --live --seconds 60 --chaos", text)
        unwrapped = " ".join(text.split())
        self.assertIn("customers shop for, 1 to 3600 [default: 30]", unwrapped)
        self.assertIn("accounts to shop with, 1 to 10 [default: 3]", unwrapped)

    def test_check_live_one_file(self) -> None:
        """--report and --history cannot be the same file, even through a symlink."""
        kept = self.folder / "kept"
        kept.write_text("as it was")
        (self.folder / "other").symlink_to("kept")
        options = ("--report", str(kept), "--history", str(self.folder / "other"))
        status, text = self.run_until_exit(
            "check", "--live", "--config", str(self.ini), *options
        )
        self.assertEqual(status, 2)
        self.assertIn("--report and --history must be different files", text)
        self.assertEqual(kept.read_text(), "as it was")

    def test_audit(self) -> None:
        """Failed commands are audited, and an unwritable log gives a warning."""
        file, log = str(self.folder / "shop.backup"), self.folder / "logs" / "audit.log"
        self.run_tool("backup", "--data", str(self.folder), file)
        self.run_tool("restore", file)
        self.run_tool("recover", "s9")
        acts = map(json.loads, log.read_text().splitlines())
        self.assertEqual(
            [(act["what"], act["outcome"]) for act in acts],
            [("backup", "failed"), ("restore", "failed"), ("recover", "failed")],
        )
        log.unlink()
        log.mkdir()
        self.assertRegex(
            self.run_tool("restore", file)[2],
            "cannot write to the audit log.*\n.*cannot read",
        )

    def test_audit_marks_a_rehearsal(self) -> None:
        file, log = str(self.folder / "shop.backup"), self.folder / "logs" / "audit.log"
        self.run_tool("restore", "--rehearsal", file)
        self.run_tool("restore", file)
        acts = map(json.loads, log.read_text().splitlines())
        self.assertEqual([act["args"]["rehearsal"] for act in acts], [True, False])

    def test_no_password(self) -> None:
        """If the password file was never created, the error explains how to get one."""
        status, out, err = self.run_tool("check", "--live")
        self.assertEqual((status, out), (2, ""))
        self.assertEqual(err.count("\n"), 1)
        self.assertIn("no backup has it: cartnet ctl reset-operator-password", err)
        gone = str(self.folder / "gone")
        _, _, err = self.run_tool("check", "--live", "--password-file", gone)
        self.assertNotIn("reset-operator-password", err)

    def test_bad_configuration(self) -> None:
        """An invalid configuration gives one line on standard error."""
        self.ini.write_text("[cluster]\ncolour = red\n", "utf-8")

        status, out, err = self.run_tool("config")

        self.assertEqual((status, out), (1, ""))
        self.assertEqual(len(err.splitlines()), 1)
        self.assertIn("colour", err)

    def test_check_of_a_bad_configuration(self) -> None:
        """``check`` exits with 2, not 1, if the configuration is invalid or missing."""
        for live in ((), ("--live",)):
            self.ini.write_text("[cluster]\ncolour = red\n", "utf-8")
            status, out, err = self.run_tool("check", *live)
            self.assertEqual((status, out), (2, ""))
            self.assertIn("colour", err)
            self.ini.unlink()
            status, out, err = self.run_tool("check", *live)
            self.assertEqual((status, out), (2, ""))
            self.assertIn(str(self.ini), err)

    def test_config(self) -> None:
        """``config`` prints the configuration's source, and includes default values."""
        status, out, _ = self.run_tool("config")

        self.assertEqual(status, 0)
        self.assertIn(str(self.ini), out.splitlines()[0])
        self.assertIn("election_timeout = 0.6", out)

    def test_databases(self) -> None:
        """``databases`` fails if the --data folder has no files, and names it."""
        status, _, err = self.run_tool("databases", "--data", "/nonexistent")

        self.assertEqual(status, 1)
        self.assertIn("/nonexistent", err)

    def test_ctl(self) -> None:
        """``ctl`` fails without a command or without an admin port."""
        for words in ((), ("",), (" ", "")):
            status, out, err = self.run_tool("ctl", *words)
            self.assertEqual((status, out), (1, ""))
            self.assertIn("ctl needs a command", err)
        status, out, err = self.run_tool("ctl", "list")
        self.assertEqual((status, out), (1, ""))
        self.assertIn("has no admin port", err)

    def test_files_that_cannot_be_looked_at(self) -> None:
        """An unreadable data folder gives a one-line error."""
        data = self.folder / ("x" * 300)
        for tool, expected in (("databases", 1), ("check", 2)):
            status, out, err = self.run_tool(tool, "--data", str(data))
            self.assertEqual((status, out), (expected, ""))
            self.assertRegex(err, r"\Acartnet: .*lb0.db cannot be accessed: .*\n\Z")

    def write(self, name: str, text: str) -> str:
        """Write a file and return its path."""
        (self.folder / name).write_text(text, "utf-8")
        return str(self.folder / name)

    def test_import(self) -> None:
        """An import finds the operator's password and reports how it read the file."""
        self.write("operator-password", "correct horse\n")
        apples = self.write("items.csv", "id,name,price,stock\nA,Apples,100,5\n")
        titles = "Nr;Titel;Preis;Farbe\nTotal;;5;\nB;Bi\u00f6rds;8,59;rot\n"
        birds = self.write("birds.csv", titles)
        columns = ("--columns", "id=nr,name=Titel")
        shop = FakeShop()

        with FakeBalancer(shop) as balancer:
            self.configure(balancer.address)
            refused, _, question = self.run_tool("import-catalog", apples)
            status, out, err = self.run_tool("import-catalog", "--prices=cents", apples)
            first = out.splitlines()
            dry = self.run_tool("import-catalog", "--dry-run", *columns, birds)
            self.assertEqual(list(shop.items), ["A"])
            _, out, _ = self.run_tool("import-catalog", "--replace", *columns, birds)

        self.assertEqual(refused, 1)
        self.assertIn("In whole amounts, A costs 100.00.", question)
        self.assertIn("if that is right, import the file with --prices cents", question)
        self.assertEqual((status, err), (0, ""))
        self.assertEqual(
            first,
            [
                f"imported 1 item from {apples}; the inventory is at revision 1",
                "1 new",
                "read as CSV with commas, UTF-8: id, name, price, stock",
            ],
        )
        report = [
            "1 new",
            "read as CSV with semicolons, UTF-8: id (Nr), name (Titel), price (Preis)",
            "columns left out: Farbe",
            "rows left out: 2: it is a total",
            "The file gives no stock for these new items, so they start with 0: B",
            "  to change this, import the file with --stock N",
        ]
        shown = "+ B  Bi\u00f6rds  8.59  stock 0"
        self.assertEqual(
            dry[1].splitlines(),
            [f"{birds} can be imported: 1 item", report[0], shown, *report[1:]],
        )
        self.assertEqual(out.splitlines()[1:], report)
        self.assertEqual(list(shop.items), ["B"])

    def test_import_reads_the_file_once(self) -> None:
        """It does so even if the shop's saved settings differ from cartnet.ini."""
        self.write("operator-password", "correct horse\n")
        apples = self.write("items.csv", "id,name,price,stock\nA,Apples,1.25,5\n")
        shop, reads = FakeShop(), []
        read_plan = catalogue_tool.read_plan
        self.patch(
            catalogue_tool, "read_plan", lambda *a: reads.append(a) or read_plan(*a)
        )

        def respond(request):
            if request["call"] == "get_shop":
                return {
                    "ok": {"currency": "KWD", "decimals": 3, "timezone": "Asia/Kuwait"}
                }
            return shop(request)

        with FakeBalancer(respond) as balancer:
            self.configure(balancer.address)
            status, _, err = self.run_tool("import-catalog", apples)

        self.assertEqual((status, err, len(reads)), (0, "", 1))
        self.assertEqual(shop.items["A"]["price"], 1250)

    def test_export(self) -> None:
        """An exported catalogue can be imported again without loss."""
        self.write("operator-password", "correct horse\n")
        columns = "id,name,price,stock,category,hidden\n"
        apples = self.write("items.csv", f"{columns}007,=Apples,1.00,5,Fruit,yes\n")
        shop = FakeShop()
        with FakeBalancer(shop) as balancer:
            self.configure(balancer.address)
            self.run_tool("import-catalog", apples)
            before = dict(shop.items)
            for options in ((), ("--separator", ";", "--decimal", ",")):
                out = str(self.folder / "out.csv")
                status, output, err = self.run_tool("export-catalog", *options, out)
                self.assertEqual((status, output, err), (0, "", ""))
                _, output, _ = self.run_tool("import-catalog", "--replace", out)
                self.assertIn("1 changed\n", output)
                for name, value in before["007"].items():
                    self.assertEqual(shop.items["007"][name], value)
            status, _, err = self.run_tool("export-catalog", f"{self.folder}/o.XLSX")
            self.assertEqual(status, 0)
            self.assertRegex(err, r"o\.XLSX is a CSV file, .* Rename it to .*o\.csv")
            status, _, err = self.run_tool("export-catalog", str(self.folder))
            self.assertEqual(status, 1)
            self.assertIn("Is a directory", err)

    def test_import_without_password(self) -> None:
        """If the password file is missing, the error gives its path."""
        catalogue = self.write("items.csv", "id,name,price,stock\nA,Apples,100,5\n")

        status, _, err = self.run_tool("import-catalog", catalogue)
        self.assertEqual(status, 1)
        self.assertIn(str(self.folder / "operator-password"), err)

        status, _, err = self.run_tool(
            "import-catalog", "--password-file", "absent", catalogue
        )
        self.assertEqual(status, 1)
        self.assertIn("absent: No such file", err)

    def test_import_of_a_wrong_file(self) -> None:
        """An invalid file is rejected before connecting, with its bad cells quoted."""
        self.configure(f"127.0.0.1:{free_ports(1)[0]}")  # A demo may be running.
        rows = "A,Apples,cheap,5\nB,\x1b[31m,1,1\n" + "C,Cups,cheap,1\n" * 30
        for text, options, expected in (
            (
                f"id,name,price,stock\n{rows}",
                (),
                [
                    'row 2, price: "cheap" is not a number; write only the amount.*',
                    'row 3, name: it must be .*, not "\\\\u001b\\[31m"',
                    "and [0-9]+ more",
                    "nothing was imported",
                ],
            ),
            (
                "mug,Mug\n",
                (),
                ["no name or price column was found; .* name=B,price=D"],
            ),
            (
                "a,b\n",
                ("--header-row", "0", "--sheet", "X"),
                ['there is no sheet "X".*'],
            ),
            (
                "Mug;cheap\n",
                (
                    "--header-row",
                    "0",
                    "--encoding",
                    "cp1250",
                    "--columns",
                    "name=A,price=B",
                ),
                ['row 1, column B: "cheap" is not a number; write only the amount.*'],
            ),
            ("id,price\nA,1\n", ("--columns", "name=X"), ['there is no column "X".*']),
        ):
            catalogue = self.write("items.csv", text)
            status, _, err = self.run_tool("import-catalog", *options, catalogue)
            self.assertEqual(status, 1)
            for line in expected:
                self.assertRegex(err, f"(?m)^cartnet: {catalogue}: {line}$")
        status, _, err = self.run_tool("import-catalog", "--columns", "x", catalogue)
        self.assertRegex(err, "^cartnet: --columns: expected a list such as name=Titel")
        status, _, err = self.run_tool("import-catalog", f"{catalogue}x")
        self.assertRegex(err, "^cartnet: .*: No such file or directory\n$")
