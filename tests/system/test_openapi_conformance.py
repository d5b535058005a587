"""Schemathesis checks that the HTTP API conforms to its OpenAPI document.

The seed does not fix the requests. Schemathesis reuses values from the responses, and
the shop's ids, tokens and times differ in each run. To reproduce a failure, send the
request that the report prints.
"""

import json
import os
import subprocess
import sys
import sysconfig
from pathlib import Path
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX
from tests.system.storm.cpu_meter import CpuMeter
from tests.system.web import api

SMALL = {"lb": 1, "s1": 1, "it": 1}
ANN = {"username": "ann", "password": "correct horse"}
SHOPPING = "^/api/v1/(account|cart|checkout|orders|session)"
"""The paths that customers use. The operator's run covers all others."""

ENDING_THE_SESSION = ("login", "logout", "end_sessions")

TAKING_TEXTS = ("merge_cart", "add_to_cart", "set_cart_texts")
"""The calls that check personal texts against an item's field and a line's quantity."""

HOOKS = Path(__file__).with_name("schemathesis_hooks.py")

RESPONSE_SECONDS_MAX = 4
"""The limit for each response, in available CPU time."""

RUN_TIMEOUT_SECONDS = 1800
"""The operator's run takes over ten minutes on a busy machine."""

CONFIGURATION = """
# These calls have rules that their schemas do not express: they encode an e-mail
# address, look up a country, decode a cursor or a name, compare one argument with
# another or with the caller, refuse a common password, need an idempotency key, limit
# the integers in any value, or parse JSON text or a file.
[[operations]]
include-operation-id = [
    "create_account", "change_account", "checkout", "quote", "put_sale",
    "preview_sale", "create_order", "quote_order", "rename_category", "quote_exchange",
    "refund_order", "put_discount", "change_settings", "find_items",
    "send_test_mail", "mark_order", "import_redirects", "confirm_refund",
    "import_tax_table", "import_shipments", "export_shipments", "annotate_order",
    "import_discounts", "change_password", "delete_account", "control_shard",
    "correct_order", "propose_settings", "upload_picture", "change_product_review",
    "import_product_reviews", "swap_items", "resend_confirmation", "get_overview",
    "request_reset", "draft_order", "change_items",
]
checks.positive_data_acceptance.expected-statuses = ["2xx", "4xx"]

# These are TAKING_TEXTS. The test checks that they refuse only the texts.
[[operations]]
include-operation-id = ["merge_cart", "add_to_cart", "set_cart_texts"]
checks.positive_data_acceptance.expected-statuses = ["2xx", 400, 401, 403, 404, 409]

# A schema cannot limit a body's bytes. A list of long entries reaches that limit
# first, and is rejected with 413 before its entries are counted.
[[operations]]
include-operation-id = [
    "put_redirects", "find_picture_copies", "change_items", "add_import_items",
    "correct_order", "propose_settings", "set_cart_texts",
]
checks.negative_data_rejection.expected-statuses = [400, 401, 403, 405, 413, 415]

# With `progress`, the status 200 is sent before the file is read.
[[operations]]
include-operation-id = ["import_catalogue"]
checks.positive_data_acceptance.expected-statuses = ["2xx", "4xx"]
checks.negative_data_rejection.expected-statuses = [200, "4xx"]
"""


class OpenApiConformanceTests(SynchronousTestCase):
    """Requests generated from the OpenAPI document, sent to a running console."""

    def fuzz(self, cluster: ProcessCluster, *options: str) -> None:
        """Run schemathesis, and fail with its report if it finds a violation."""
        script = Path(sysconfig.get_path("scripts")) / "schemathesis"
        url = f"http://127.0.0.1:{cluster.console_port}/api/v1/openapi.json"
        (cluster.folder / "schemathesis.toml").write_text(CONFIGURATION)
        found = subprocess.run(
            [
                *(sys.executable, str(script), "run", url),
                *("--seed=1", "--max-examples=10", "--no-color"),
                *(
                    "--continue-on-failure",
                    f"--request-timeout={CONDITION_SECONDS_MAX}",
                ),
                # On a busy machine, Schemathesis finds its own generators too slow.
                "--suppress-health-check=too_slow",
                # The shop would connect to the generated addresses.
                "--exclude-operation-id=put_webhook",
                "--exclude-operation-id=create_shard",
                # This would kill the replicas that responses have named.
                "--exclude-operation-id=control_replica",
                *options,
            ],
            cwd=cluster.folder,
            env={**os.environ, "SCHEMATHESIS_HOOKS": str(HOOKS)},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=RUN_TIMEOUT_SECONDS,
            check=False,
        )
        self.assertEqual(found.returncode, 0, found.stdout + found.stderr)

    def fuzz_as(self, cluster: ProcessCluster, credentials: Any, *options: str) -> None:
        """Run schemathesis with a session, which must last until the end."""
        bearer = "Bearer " + api(cluster, "POST", "/session", credentials)["session"]
        excluded = (f"--exclude-operation-id={name}" for name in ENDING_THE_SESSION)
        self.fuzz(cluster, "-H", f"Authorization: {bearer}", *excluded, *options)
        session = api(cluster, "GET", "/session", Authorization=bearer)
        self.assertEqual(session["user"], credentials["username"])

    def test_schemathesis(self) -> None:
        """No violation is found anonymously, as a customer or as the operator."""
        with (
            temporary_cluster(Path(self.mktemp()), SMALL, console=True) as cluster,
            CpuMeter(cluster.folder / "cpu-meter") as meter,
        ):
            cluster.start_all()
            password = cluster.operator_password()
            operator = {"username": "operator", "password": password}
            api(cluster, "POST", "/accounts", ANN)
            # Skip the coverage phase here, because the authenticated runs include it.
            self.fuzz(cluster, "--phases=examples,fuzzing,stateful")
            self.fuzz(cluster, "--phases=coverage", "--include-operation-id=login")
            shopping = f"--include-path-regex={SHOPPING}"
            self.fuzz_as(cluster, ANN, shopping)
            # Skip the stateful phase, which would change the shards that it finds.
            phases = "--phases=examples,coverage,fuzzing"
            self.fuzz_as(cluster, operator, phases)

            lines = (cluster.folder / "response-times").read_text().splitlines()
            times = map(json.loads, lines)
            slow = [
                request
                for began, ended, request in times
                if ended - began > RESPONSE_SECONDS_MAX
                and meter.seconds(began, ended) > RESPONSE_SECONDS_MAX
            ]
            self.assertEqual(slow, [])

            lines = (cluster.folder / "refusals").read_text().splitlines()
            unexplained = [
                error
                for operation, error in map(json.loads, lines)
                if operation in TAKING_TEXTS and "text" not in error
            ]
            self.assertEqual(unexplained, [])
