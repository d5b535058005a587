"""Each row of the table in ``SECURITY.md`` names tests that exist.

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
PAGE = TOP / "SECURITY.md"

EVIDENCE = {
    # TLS and peer identity
    1: "replication/rpc/tls/test_cluster.py test_old_versions",
    2: "config/test_configuration.py test_off_loopback_needs_a_secret"
    " config/test_placement.py test_exposed_console_needs_tls_or_a_secret"
    " test_exposed_admin_option_needs_a_password",
    3: "replication/rpc/tls/test_cluster.py test_another_name test_another_authority"
    " test_expired"
    " replication/rpc/tls/test_chains.py test_intermediate_as_authority",
    4: "replication/rpc/tls/test_cluster.py test_another_name"
    " test_calls_in_another_name"
    " replication/rpc/tls/test_chains.py test_no_alternative_name",
    5: "replication/rpc/test_handshake.py test_each_difference_is_reported"
    " simulator/replication/test_members.py test_the_configuration_changes_no_majority"
    " supervisor/test_membership_admin.py test_other_members",
    6: "replication/rpc/tls/test_cluster.py test_renewed"
    " system/hosts/test_tls.py test_ssl_port_reloads_certificate"
    " test_authority_replaced",
    7: "config/test_configuration.py test_packaged_demo"
    " shop/api/test_inventory_handlers.py"
    " test_first_leader_generates_one_working_password"
    " system/test_first_run.py test_terminal",
    8: "replication/replica/test_listener.py"
    " test_trusted_connection_remembers_no_session"
    " shop/api/test_inventory_handlers.py test_changes_need_a_valid_inventory_session",
    # The line protocol
    9: "replication/replica/test_listener.py test_line_too_long",
    10: "replication/rpc/test_framing.py test_endless_line_is_not_kept"
    " replication/replica/test_listener.py test_unfinished_lines_of_one_address",
    11: "replication/rpc/test_requests.py test_invalid_fields"
    " test_bad_lines_are_not_slow",
    12: "replication/rpc/test_requests.py test_not_a_json_object",
    13: "replication/rpc/test_requests.py test_invalid_fields",
    14: "shop/api/test_arguments.py test_integers_reject_other_types_and_huge_values",
    15: "replication/rpc/test_requests.py test_not_a_json_object test_invalid_fields",
    16: "replication/rpc/test_requests.py test_invalid_fields"
    " shop/api/test_arguments.py test_errors_name_the_wrong_call_argument_or_key"
    " replication/replica/test_listener.py test_errors",
    17: "replication/rpc/test_requests.py test_garbage_is_rejected"
    " replication/rpc/test_raft_messages.py test_garbage_is_a_bad_message"
    " replication/rpc/test_replies.py test_garbage"
    " replication/rpc/test_handshake.py test_garbage"
    " replication/replica/test_listener.py test_bad_lines_do_no_harm",
    18: "replication/replica/test_listener.py test_unfinished_line test_silent_client",
    19: "replication/replica/test_listener.py test_too_many_connections"
    " test_few_descriptors"
    " system/faults/test_descriptors.py test_idle_clients",
    20: "replication/replica/test_listener.py test_client_that_never_reads_is_dropped"
    " test_slow_watcher_is_woken",
    21: "ops/admin/test_lines.py test_negotiation_is_skipped"
    " ops/admin/test_protocol.py test_audit test_binary",
    22: "replication/rpc/test_handshake.py test_replay_is_rejected",
    23: "replication/replica/test_listener.py test_messages_need_a_proof"
    " test_rejected_member"
    " replication/replica/test_bootstrap.py test_new_file_is_not_admitted",
    24: "ruff S102 S301 S302 S307",
    25: "replication/replica/test_listener.py test_http test_tls"
    " ops/admin/test_protocol.py test_http_request test_other_protocols"
    " web/http/test_site.py test_not_http",
    # The admin line and the operator
    26: "config/test_configuration.py test_packaged_demo"
    " test_exposed_admin_port_needs_a_password",
    27: "ops/admin/test_protocol.py test_required test_guessing"
    " test_no_password_is_needed",
    28: "shop/accounts/test_rights.py test_each_right_allows_only_its_calls",
    29: "ops/admin/test_protocol.py test_audit"
    " web/test_dispatcher.py test_commands"
    " shop/api/test_inventory_handlers.py test_logins_are_logged_with_a_rate_limit"
    " shop/api/test_audit.py test_records_name_the_user_and_omit_shopping"
    " system/test_audit.py test_actions_on_every_port_are_logged_once",
    30: "ops/admin/test_protocol.py test_quit test_exit"
    " test_remote_exit_needs_confirmation",
    31: "system/faults/test_faults.py test_faults_need_chaos_setting"
    " replication/replica/test_fault_gate.py test_faults_expire",
    32: "shop/accounts/test_rights.py test_each_right_allows_only_its_calls"
    " web/test_dispatcher.py test_others_are_rejected"
    " web/http/test_openapi.py test_sessions",
    # Passwords
    33: "shop/accounts/test_passwords.py test_parameters"
    " shop/accounts/test_logins.py test_login_rehashes_a_weak_password",
    34: "shop/accounts/test_passwords.py test_concurrent_hashes_are_limited"
    " test_full_queue_is_overloaded"
    " system/faults/test_busy.py test_no_election_while_leaders_are_busy",
    35: "shop/accounts/test_passwords.py test_long_passwords"
    " shop/api/test_arguments.py test_errors_never_contain_the_password",
    37: "shop/api/test_shard_handlers.py"
    " test_unknown_user_and_wrong_password_are_indistinguishable"
    " web/http/test_app.py test_wrong_password",
    38: "shop/api/test_router.py"
    " test_registrations_are_limited_per_address_except_loopback",
    39: "shop/api/test_throttle.py test_delay_doubles_up_to_a_limit"
    " test_one_address_is_limited_across_accounts"
    " test_one_account_is_limited_across_addresses"
    " shop/api/test_shard_handlers.py test_throttling_does_not_lock_the_owner_out",
    40: "shop/accounts/test_usernames.py test_equivalent_names_are_normalised"
    " test_look_alikes",
    41: "shop/accounts/test_logins.py test_change_requires_the_old_password"
    " test_guessing_is_slowed_down",
    # Sessions
    42: "shop/api/test_shard_handlers.py test_create_account_log_in_and_log_out"
    " test_passwords_and_tokens_stay_out_of_the_log",
    43: "web/http/test_app.py test_login test_login_over_tls",
    44: "web/http/test_app.py test_login_ends_the_session_it_came_with test_logout"
    " web/test_dispatcher.py test_ends_with_the_session",
    45: "shop/accounts/test_rules.py test_expires_by_log_time"
    " test_maximum_lifetime_still_applies"
    " shop/accounts/test_idle_sessions.py test_idle_session_expires"
    " postgres/accounts/test_sessions.py test_session_expires_unless_extended",
    46: "web/http/test_app.py test_content_types test_origins"
    " web/http/test_site.py test_methods"
    " web/http/test_origins.py test_only_bearer_tokens_count",
    47: "web/websocket/test_connection.py test_origins test_no_websocket"
    " test_bad_cookies",
    48: "web/websocket/test_connection.py test_logout_elsewhere test_logout_here",
    49: "web/websocket/test_connection.py test_frames_that_close"
    " test_too_much_in_flight test_sockets_of_a_session test_silence",
    50: "web/http/test_app.py test_token_in_the_url",
    # Customers' permissions
    51: "shop/orders/test_routes.py test_customers_have_no_staff_rights"
    " web/http/test_app.py test_someone_elses_order",
    52: "shop/api/test_arguments.py test_invalid_quantity_is_explained"
    " shop/api/test_shard_handlers.py test_invalid_quantity_never_reaches_the_log",
    53: "web/http/test_app.py test_bodies"
    " shop/api/test_arguments.py test_errors_name_the_wrong_call_argument_or_key",
    54: "shop/api/test_dispatcher.py"
    " test_internal_call_is_forbidden_to_untrusted_callers"
    " system/faults/test_bad_lines.py test_untrusted_client_cannot_act_as_member",
    55: "shop/orders/test_routes.py test_unpaid_units_are_limited"
    " test_unpaid_order_is_restocked",
    56: "shop/machines/test_idempotency.py"
    " test_reusing_a_key_for_another_call_is_a_conflict"
    " test_two_users_may_use_the_same_key"
    " shop/api/test_shard_handlers.py test_passwords_and_tokens_stay_out_of_the_log",
    # Pages and HTTP
    57: "web/http/test_site.py test_security_headers",
    58: "web/http/test_site.py test_security_headers"
    " web/http/test_app.py test_login_over_tls",
    59: "browser/storefront/test_shop.py test_markup_in_names_is_text"
    " browser/storefront/test_shop_orders.py test_what_was_typed_is_text"
    " shop/notifications/test_mail_html.py"
    " test_html_has_all_of_the_plain_text_and_no_markup_from_users"
    " shop/pages/test_markdown.py test_unsafe_markup_stays_text",
    60: "web/http/test_site.py test_security_headers"
    " web/pages/test_static_files.py test_assets",
    61: "web/http/test_app.py test_internal_error web/http/test_site.py test_methods",
    62: "web/monitoring/test_metrics.py test_metrics_access"
    " test_indirect_loopback_is_rejected test_token"
    " system/hosts/test_nginx.py test_bare_proxy_pass test_metrics",
    63: "web/pages/test_static_files.py test_own_pages"
    " web/pages/test_theme.py test_broken_theme",
    64: "web/http/test_app.py test_forwarded"
    " web/http/test_proxies.py test_chain_of_proxies",
    65: "web/files/test_order_export.py test_text_stays_text",
    # Resource limits
    66: "web/http/test_site.py test_announced_body test_chunked_body test_not_http"
    " test_slow_request test_idle",
    67: "web/http/test_app.py test_too_many_failures"
    " web/http/test_proxies.py test_limits"
    " web/http/test_site.py test_in_flight_limit"
    " shop/api/test_rate_limits.py test_address_limits_apply_per_call_and_in_total"
    " test_account_limit_spans_addresses",
    68: "replication/replica/test_pending_requests.py test_pending_limit"
    " replication/replica/test_listener.py test_replica_request_limit",
    69: "web/http/test_app.py test_bad_queries",
    # Files, logs, releases
    70: "system/faults/test_storm.py test_process_each"
    " shop/api/test_audit.py test_secrets_are_never_logged"
    " web/http/test_app.py test_passwords_are_not_repeated"
    " tools/test_databases.py test_hashes_are_never_whole",
    71: "base/logs/test_loggers.py test_one_event_is_one_line"
    " test_control_characters_are_escaped",
    72: "system/test_first_run.py test_terminal"
    " replication/storage/test_storage.py test_the_files_are_private"
    " replication/rpc/tls/test_cluster.py test_world_readable_key",
    73: "tools/backup/test_restore.py test_whole test_without_credentials test_damaged",
    74: "ruff S608",
    75: "ruff TID251",
    76: "test_deployment.py test_pinned",
    77: "test_deployment.py test_few_rights",
    78: "replication/storage/test_snapshot.py"
    " test_invalid_snapshot_leaves_the_database_usable"
    " test_rows_that_do_not_fit_the_schema_are_discarded"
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
        f"ruff's `{name}`" if file == "ruff" else f"[{name}](tests/{file})"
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
