"""Each row of the table in ``docs/security.md`` names tests that exist.

The page states each claim, and this file lists the tests that prove it. After a change
here, run with ``CARTNET_REWRITE=1`` to regenerate the table's last column.
"""

from __future__ import annotations

import os
import re
import tomllib
from collections.abc import Iterator
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

TOP = Path(__file__).resolve().parent.parent
PAGE = TOP / "docs" / "security.md"

EVIDENCE = {
    # TLS and peer identity
    1: "replication/rpc/tls/test_cluster.py test_old_versions",
    2: "config/test_configuration.py test_off_loopback_needs_a_secret"
    " config/test_placement.py test_exposed_console test_exposed_admin_port",
    3: "replication/rpc/tls/test_cluster.py test_another_name test_another_authority"
    " test_expired"
    " replication/rpc/tls/test_chains.py test_intermediate_as_authority",
    4: "replication/rpc/tls/test_cluster.py test_another_name"
    " test_calls_in_another_name"
    " replication/rpc/tls/test_chains.py test_no_alternative_name",
    5: "replication/rpc/test_handshake.py test_each_difference_is_told"
    " simulator/test_members.py test_the_configuration_changes_no_majority"
    " supervisor/test_seating.py test_other_members",
    6: "replication/rpc/tls/test_cluster.py test_renewed system/test_tls.py"
    " test_renewed_at_an_edge"
    " test_authority_replaced",
    7: "config/test_configuration.py test_packaged_demo"
    " shop/api/test_inventory_handlers.py test_made_once system/test_story.py"
    " test_terminal",
    8: "replication/replica/test_listener.py"
    " test_trusted_connection_remembers_no_session"
    " shop/api/test_inventory_handlers.py test_balancers_pass_on_no_one_elses_session",
    # The line protocol
    9: "replication/replica/test_listener.py test_line_too_long",
    10: "replication/rpc/test_framing.py test_endless_line_is_not_kept"
    " replication/replica/test_listener.py test_unfinished_lines_of_one_address",
    11: "replication/rpc/test_requests.py test_what_is_no_request"
    " test_bad_lines_are_not_slow",
    12: "replication/rpc/test_requests.py test_what_is_no_json_object",
    13: "replication/rpc/test_requests.py test_what_is_no_request",
    14: "shop/api/test_arguments.py test_every_integer_is_bounded",
    15: "replication/rpc/test_requests.py test_what_is_no_json_object"
    " test_what_is_no_request",
    16: "replication/rpc/test_requests.py test_what_is_no_request"
    " shop/api/test_arguments.py test_names_and_shape"
    " replication/replica/test_listener.py test_errors",
    17: "replication/rpc/test_requests.py test_garbage_is_refused_in_order"
    " replication/rpc/test_raft_messages.py test_garbage_is_a_bad_message"
    " replication/rpc/test_replies.py test_garbage replication/rpc/test_handshake.py"
    " test_garbage"
    " replication/replica/test_listener.py test_bad_lines_do_no_harm",
    18: "replication/replica/test_listener.py test_unfinished_line test_silent_client",
    19: "replication/replica/test_listener.py test_too_many_connections"
    " test_few_descriptors"
    " system/test_descriptors.py test_idle_clients",
    20: "replication/replica/test_listener.py test_client_that_never_reads_is_dropped"
    " test_slow_watcher_is_woken",
    21: "ops/admin/test_lines.py test_negotiation_is_skipped"
    " ops/admin/test_protocol.py test_audit test_binary",
    22: "replication/rpc/test_handshake.py test_captured_lines_are_of_no_use",
    23: "replication/replica/test_listener.py test_messages_need_a_proof"
    " test_unwelcome_member"
    " replication/replica/test_bootstrap.py test_a_lost_file",
    24: "ruff S102 S301 S302 S307",
    25: "replication/replica/test_listener.py test_http test_tls"
    " ops/admin/test_protocol.py test_http_request test_other_protocols"
    " web/http/test_site.py test_not_http",
    # The admin line and the operator
    26: "config/test_configuration.py test_packaged_demo"
    " test_exposed_admin_port_needs_a_password",
    27: "ops/admin/test_protocol.py test_required test_guessing"
    " test_no_password_is_needed",
    28: "shop/accounts/test_rights.py test_every_call",
    29: "ops/admin/test_protocol.py test_audit web/test_dispatcher.py test_commands"
    " shop/api/test_inventory_handlers.py test_logins_are_logged"
    " shop/api/test_audit.py test_who_did_what system/test_audit.py test_every_port",
    30: "ops/admin/test_protocol.py test_quit test_exit test_exit_from_elsewhere",
    31: "system/test_faults.py test_switched_off"
    " replication/replica/test_fault_gate.py test_end_by_themselves",
    32: "shop/accounts/test_rights.py test_every_call web/test_dispatcher.py"
    " test_may_not"
    " web/http/test_openapi.py test_sessions",
    # Passwords
    33: "shop/accounts/test_passwords.py test_parameters shop/accounts/test_logins.py"
    " test_login",
    34: "shop/accounts/test_passwords.py test_few_at_once test_a_bounded_number_waits"
    " system/test_busy.py test_no_election_while_leaders_are_busy",
    35: "shop/accounts/test_passwords.py test_long_passwords"
    " shop/api/test_arguments.py test_passwords_are_never_shown",
    37: "shop/api/test_shard_handlers.py test_unknown_user_and_wrong_password_are_alike"
    " web/http/test_app.py test_wrong_password",
    38: "shop/api/test_router.py test_registrations_are_limited",
    39: "shop/api/test_throttle.py test_delays_grow_to_a_bound"
    " test_guessing_at_many_accounts test_guessing_from_many_addresses"
    " shop/api/test_shard_handlers.py test_guessing_keeps_nobody_out",
    40: "shop/accounts/test_usernames.py test_same_names test_look_alikes",
    41: "shop/accounts/test_logins.py test_changed test_guessing_is_slowed_down",
    # Sessions
    42: "shop/api/test_shard_handlers.py test_create_log_in_and_out"
    " test_secrets_stay_out_of_the_log",
    43: "web/http/test_app.py test_login test_login_over_tls",
    44: "web/http/test_app.py test_login_ends_the_session_it_came_with test_logout"
    " web/test_dispatcher.py test_ends_with_the_session",
    45: "shop/accounts/test_rules.py test_ends_by_log_time test_no_longer_than_any"
    " shop/accounts/test_idle_sessions.py test_ends_when_idle"
    " postgres/test_sessions.py test_kept_and_ended",
    46: "web/http/test_app.py test_content_types test_origins"
    " web/http/test_site.py test_methods",
    47: "web/websocket/test_connection.py test_origins test_no_websocket"
    " test_bad_cookies",
    48: "web/websocket/test_connection.py test_logout_elsewhere test_logout_here",
    49: "web/websocket/test_connection.py test_frames_that_close"
    " test_too_much_in_flight"
    " test_sockets_of_a_session test_silence",
    50: "web/http/test_app.py test_token_in_the_url",
    # Customers' permissions
    51: "shop/orders/test_routes.py test_shoppers web/http/test_app.py"
    " test_someone_elses_order",
    52: "shop/api/test_arguments.py test_quantities"
    " shop/api/test_shard_handlers.py test_no_quantity_mints_stock",
    53: "web/http/test_app.py test_bodies shop/api/test_arguments.py"
    " test_names_and_shape",
    54: "shop/api/test_dispatcher.py test_internal_calls system/test_bad_lines.py"
    " test_strangers",
    55: "shop/orders/test_routes.py test_bound test_not_paid",
    56: "shop/machines/test_idempotency.py test_other_use test_keys_are_the_users"
    " shop/api/test_shard_handlers.py test_secrets_stay_out_of_the_log",
    # Pages and HTTP
    57: "web/http/test_site.py test_every_answer",
    58: "web/http/test_site.py test_every_answer web/http/test_app.py"
    " test_login_over_tls",
    59: "browser/test_shop.py test_markup_in_names_is_text"
    " browser/test_shop_orders.py test_what_was_typed_is_text",
    60: "web/http/test_site.py test_every_answer web/pages/test_static_files.py"
    " test_assets",
    61: "web/http/test_app.py test_our_own_fault web/http/test_site.py test_methods",
    62: "web/monitoring/test_metrics.py test_who_may_see test_loopback_for_others"
    " test_token"
    " system/test_nginx.py test_bare_proxy_pass test_metrics",
    63: "web/pages/test_static_files.py test_own_pages",
    64: "web/http/test_app.py test_forwarded web/http/test_proxies.py test_several",
    65: "web/files/test_order_export.py test_text_stays_text",
    # Resource limits
    66: "web/http/test_site.py test_announced_body test_chunked_body test_not_http"
    " test_slow_request test_idle",
    67: "web/http/test_app.py test_too_many_failures web/http/test_proxies.py"
    " test_limits web/http/test_site.py test_requests_of_all"
    " shop/api/test_rate_limits.py test_address test_account",
    68: "replication/replica/test_pending.py test_bounded"
    " replication/replica/test_listener.py"
    " test_too_much_in_the_replica",
    69: "web/http/test_app.py test_bad_queries",
    # Files, logs, releases
    70: "system/test_storm.py test_process_each shop/api/test_audit.py test_no_secrets"
    " web/http/test_app.py test_passwords_are_not_repeated"
    " tools/test_databases.py test_hashes_are_never_whole",
    71: "base/logs/test_files.py test_one_event_is_one_line test_escapes",
    72: "system/test_story.py test_terminal replication/storage/test_storage.py"
    " test_the_files_are_private replication/rpc/tls/test_cluster.py test_open_key",
    73: "tools/backup/test_restore.py test_whole test_without_credentials test_damaged",
    74: "ruff S608",
    75: "ruff TID251",
    76: "test_deployment.py test_pinned",
    77: "test_deployment.py test_few_rights",
    78: "replication/storage/test_snapshot.py test_unsound"
    " test_rows_that_no_table_takes"
    " replication/replica/test_snapshots.py test_damaged",
}
"""The evidence for each row number: a file followed by test names, or ruff rules."""


def evidence(line: int) -> Iterator[tuple[str, str]]:
    """Yield the file and the name of each test or ruff rule for a row."""
    file = ""
    for word in EVIDENCE[line].split():
        if word == "ruff" or word.endswith(".py"):
            file = word
        else:
            yield file, word


def cell(line: int) -> str:
    """Return the last table cell of a row, with links to its evidence."""
    return ", ".join(
        f"ruff's `{name}`" if file == "ruff" else f"[{name}](../tests/{file})"
        for file, name in evidence(line)
    )


class SecurityTests(SynchronousTestCase):
    """Every security claim has evidence."""

    def test_table(self) -> None:
        """The table is complete, and each row lists tests or says why it has none."""
        text = PAGE.read_text("utf-8")
        rows = re.findall(r"(?m)^\| (\d+) \| .* \| (.+) \|$", text)
        self.assertEqual([int(number) for number, _ in rows], [*range(1, 79)])
        for number, shown in rows:
            if int(number) not in EVIDENCE:
                self.assertRegex(shown, "^does not apply: ")

        generated = re.sub(
            r"(?m)^(\| (\d+) \| .* \| ).+ \|$",
            lambda row: (
                f"{row[1]}{cell(int(row[2]))} |" if int(row[2]) in EVIDENCE else row[0]
            ),
            text,
        )

        if os.environ.get("CARTNET_REWRITE") == "1":
            PAGE.write_text(generated, "utf-8")
        else:
            self.assertEqual(text, generated)

    def test_tests(self) -> None:
        """Every listed test exists, and every listed ruff rule is enabled."""
        project = tomllib.loads((TOP / "pyproject.toml").read_text("utf-8"))
        lint = project["tool"]["ruff"]["lint"]
        for line in EVIDENCE:
            for file, name in evidence(line):
                if file == "ruff":
                    self.assertIn(name.rstrip("0123456789"), lint["select"])
                    self.assertNotIn(name, lint["ignore"])
                else:
                    text = (TOP / "tests" / file).read_text("utf-8")
                    self.assertIn(f"def {name}(", text, (line, file))
