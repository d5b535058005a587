"""Every bound: its name, its unit, and what happens at it.

Kept in one file so that their relations can be read, and are asserted, together.
"""

from __future__ import annotations

from typing import Final

# --- Lines (replica ports) -----------------------------------------------------------

LINE_BYTES_MAX: Final = 1024 * 1024
"""A longer line loses the framing: one error line, then the connection closes."""

STRANGER_LINE_BYTES_MAX: Final = 64 * 1024
"""The same, as long as a connection has neither a login nor a proof."""

UNFINISHED_BYTES_PER_ADDRESS_MAX: Final = 8 * 1024 * 1024
"""With more in the unfinished lines of one address, the longest of them ends its
connection; those of proven processes do not count."""

JSON_DEPTH_MAX: Final = 32
"""Deeper JSON is ``bad_request``."""

JSON_SIGNS_MAX: Final = 2_000
"""More quotes, commas and brackets in one line or body than any request needs are
``bad_request``."""

INTEGER_MAX: Final = 2**53
"""Integers beyond plus or minus this are ``bad_request``."""

REQUEST_ID_CHARACTERS_MAX: Final = 64
CALL_CHARACTERS_MAX: Final = 64
SESSION_CHARACTERS_MAX: Final = 256
ORDER_ID_CHARACTERS_MAX: Final = 128
"""Longer ones in a request are ``bad_request``."""

SHOWN_CHARACTERS_MAX: Final = 60
"""Of what a stranger sent, an error message or a log line shows no more."""

HELLO_STRING_CHARACTERS_MAX: Final = 256
HELLO_MEMBERS_MAX: Final = 64
"""A hello with longer strings, or that speaks of more members, is refused."""

ANSWER_BACKSTOP_SECONDS: Final = 0.7
"""A request without an answer this long after the request timeout gets ``timeout``."""

IDLE_SECONDS_MAX: Final = 600.0
"""A client connection silent for longer is closed."""

UNFINISHED_LINE_SECONDS_MAX: Final = 10.0
"""A connection whose line is unfinished for longer is closed."""

BACKLOG_CONNECTIONS_MAX: Final = 512
"""Connections that the kernel keeps until they are taken; more are refused by it."""

CHALLENGE_BYTES: Final = 16

LISTENER_SWEEP_SECONDS: Final = 0.25
"""Between two looks at the ages of connections, lines and requests."""

HELLO_SECONDS_MAX: Final = 5.0
"""A handshake that is not complete by then is closed."""

CONNECTIONS_PER_ADDRESS_MAX: Final = 256
"""More from one peer address are closed at once; loopback is spared."""

CONNECTIONS_MAX: Final = 4_000
"""With more on one listener its oldest stranger is cut off, or else the new one."""

DESCRIPTORS_KEPT: Final = 256
DESCRIPTORS_SHARE_KEPT: Final = 0.25
"""Of the descriptors that a process may have the last ones, and no larger share, are
for the cluster's own connections and files, and for the admin line."""

STRANGERS_WHEN_CROWDED: Final = 16
"""Once only those are left, a port that has so many strangers lets a new one in for the
oldest."""

REQUESTS_PER_CONNECTION_MAX: Final = 1_024
"""More in flight on one connection are ``overloaded``."""

REQUESTS_PER_REPLICA_MAX: Final = 8_192
"""More in flight in one replica are ``overloaded``."""

CLOSE_SECONDS_MAX: Final = 1.0
"""A connection that is to close and does not take what is left is cut off."""

REFUSALS_REMEMBERED_MAX: Final = 1_000
"""Of so many who were turned away the last reason is known, so that it is logged once;
the oldest are forgotten first."""

SEND_BUFFER_TRUSTED_BYTES_MAX: Final = 64 * 1024 * 1024
"""Another process's connection carries many users' answers: more may pile up unread."""

ANSWERS_BYTES_MAX: Final = 4 * 1024 * 1024
"""What the answers to a client's requests in hand may come to, by what is known of
such answers; its next requests wait, so that nobody who reads is cut off for asking."""

GATHERED_BYTES_MAX: Final = 64 * 1024
"""More for one socket does not wait for the end of the reactor's turn."""

SEND_BUFFER_BYTES_MAX: Final = 8 * 1024 * 1024
"""A client that lets more pile up unread is closed; a peer's messages are dropped."""

# --- The shop ------------------------------------------------------------------------

USERNAME_CHARACTERS_MAX: Final = 64
PASSWORD_CHARACTERS_MIN: Final = 8
PASSWORD_CHARACTERS_MAX: Final = 128
ITEM_ID_CHARACTERS_MAX: Final = 64
ITEM_NAME_CHARACTERS_MAX: Final = 100
DESCRIPTION_CHARACTERS_MAX: Final = 5_000
CATEGORY_CHARACTERS_MAX: Final = 100
PICTURE_CHARACTERS_MAX: Final = 500
KEY_CHARACTERS_MAX: Final = 64
QUANTITY_MAX: Final = 1_000_000
STOCK_MAX: Final = 1_000_000_000
PRICE_MAX: Final = 90_000_000
CATALOGUE_ITEMS_MAX: Final = 4_000
CATALOGUE_BYTES_MAX: Final = LINE_BYTES_MAX - 4_096
"""What all items come to in one line, without their descriptions; a catalogue that is
longer is ``too_large``."""

STAGED_ITEMS_MAX: Final = 100
"""Items in one part of a catalogue that is to count as a whole."""

STAGED_SECONDS_MAX: Final = 3600
"""Such a catalogue is forgotten that has not counted by then."""

CART_LINES_MAX: Final = 100
ORDERS_PER_PAGE_MAX: Final = 1_000
ORDERS_PER_PAGE_DEFAULT: Final = 100
ORDERS_PER_SHEET_PAGE: Final = 250
"""Orders that are in memory at once while many are sent as a file."""

SHEET_PATIENCE_SECONDS: Final = 60.0
SHEET_RETRY_SECONDS: Final = 0.5
"""Such a file, once begun, waits so long for a group without a leader, and asks again
after such pauses; then it is cut off."""

CONTACT_CHARACTERS_MAX: Final = 200
ADDRESS_CHARACTERS_MAX: Final = 500
NOTE_CHARACTERS_MAX: Final = 500
PAYMENT_MINUTES_DEFAULT: Final = 30
PAYMENT_MINUTES_MAX: Final = 366 * 24 * 60
TAX_MAX: Final = 99
TOKEN_DAYS_DEFAULT: Final = 365
TOKEN_DAYS_MAX: Final = 3_650

ORDER_CHANGES_MAX: Final = 100
"""More are ``too_large``, but for payments and a cancellation."""

WORKBOOK_SECONDS_MAX: Final = 60.0
"""A workbook that takes longer to read is refused."""

HTTP_UPLOADS_PER_ADDRESS_MAX: Final = 2
"""Files that one address brings at once; loopback is spared."""

REVISIONS_BEHIND_MAX: Final = 500_000_000
"""Whoever knows the inventory at a revision that is older gets it whole."""

ENTRIES_LOST_MAX: Final = 2 * REVISIONS_BEHIND_MAX
"""So many entries a group may have written that a restore or recovery loses."""

ENTRIES_A_SECOND_MAX: Final = 100_000
"""No log grows faster. Times Unix time it has 15 digits until the year 2286."""

ORDER_NUMBERS_SKIPPED_MIN: Final = 1_000
"""So many a restore or recovery leaves out, however short the lost time was."""

ORDERS_A_DAY_MAX: Final = 100_000
"""So many may have been placed and lost, each day."""

STAFF_MAX: Final = 100
"""People whom the operator gives rights; one more is ``too_large``."""

RESET_SECONDS_MAX: Final = 3600
"""For so long a link that was mailed sets a new password."""

RESETS_PER_USER_MAX: Final = 10
"""Such links of one account that stand at once; one more ends the oldest."""

RESET_MAILS_PER_HOUR_MAX: Final = 5
"""More that anybody asks for are not sent to one account."""

RESET_REQUESTS_PER_MINUTE_MAX: Final = 10
"""More from one address are ``rate_limited``; loopback is spared."""

RESET_MAIL_SECONDS_MAX: Final = 1800.0
"""For so long it is tried to hand such a mail to the server."""

RESET_MAILS_WAITING_MAX: Final = 1_000
"""More that wait for the server at once are left out."""

ORDERS_FORGOTTEN_AT_ONCE_MAX: Final = 256
"""Of so many orders one log entry forgets the person, who is deleted."""

ORDER_UNDER_WAY_SECONDS_MAX: Final = 90 * 24 * 3600
"""An order that was placed longer ago keeps nobody from deleting their account, though
the shop has not said that it was sent."""

TOKENS_MAX: Final = 100
"""Programs that the operator lets in; one more is ``too_large``."""

KEYS_PER_USER_MAX: Final = 1_000
"""Older keys are forgotten first."""

KEY_SECONDS_MAX: Final = 24 * 3600
"""A key older than this (log time) is forgotten."""

SESSION_SECONDS_MAX: Final = 30 * 24 * 3600
"""A session ends this long after its login (log time)."""

SESSION_LEAD_SHARE: Final = 0.1
"""A session may be idle for so much longer than the shop says: the log hears of its use
once in that time."""

SESSIONS_REMEMBERED_MAX: Final = 20_000
"""Of so many a port knows whose they are, and a leader when they were used; of others
that is read again."""

CALLS_PER_MINUTE_MAX: Final = 6_000
"""The highest limit that a shop can give an address or an account."""

CALLERS_COUNTED_MAX: Final = 4_096
"""Addresses or accounts that one limit counts for; the longest silent are forgotten."""

SESSIONS_PER_USER_MAX: Final = 100
"""One more login ends the oldest session."""

KEYS_FORGOTTEN_AT_ONCE_MAX: Final = 4_096
SESSIONS_ENDED_AT_ONCE_MAX: Final = 256
"""Rows too old that one log entry drops, at most once a second of log time; the rest
wait for the next, and count as gone."""

ORDERS_PAGE_BYTES_MAX: Final = 960 * 1024
"""As many orders as fit are on a page; the rest are on the next."""

# --- Passwords -----------------------------------------------------------------------

HASHES_AT_ONCE_MAX: Final = 2
HASHES_WAITING_MAX: Final = 256
"""More wait no longer: ``overloaded``."""

LOGIN_FAILURES_FREE: Final = 5
"""From the next failure on, attempts of the same account from the same address, or with
the same earlier session of the account, are delayed: ``rate_limited``."""

LOGIN_DELAY_SECONDS_MAX: Final = 60.0

LOGIN_FAILURES_SECONDS_MAX: Final = 900.0
"""Such failures are forgotten this long after the last."""

LOGIN_FAILURES_PER_MINUTE_MAX: Final = 20
"""With more from one address, or for one account, whoever brings no earlier session of
the account is ``rate_limited`` there."""

LOGIN_FAILURES_REMEMBERED_MAX: Final = 10_000
"""Addresses and accounts whose failures are remembered; the oldest are forgotten first.
"""

REGISTRATIONS_PER_MINUTE_MAX: Final = 30
"""More from one address are ``rate_limited``; loopback is spared."""

REGISTRATION_ADDRESSES_MAX: Final = 10_000
"""Addresses whose registrations are counted; the oldest are forgotten first."""

# --- Replication ---------------------------------------------------------------------

TICK_SECONDS: Final = 0.025
"""The unit in which a replica counts heartbeats and elections."""

REPORT_TICKS: Final = 20
"""How often a replica looks for what its log should tell of the others."""

TICKS_CAUGHT_UP_MAX: Final = 2
"""Ticks missed while the event loop was held are dropped beyond this."""

APPEND_ENTRIES_MAX: Final = 1_024
APPEND_BYTES_MAX: Final = 512 * 1024
"""Entries and bytes in one AppendEntries; the rest goes into the next."""

WINDOW_ENTRIES_MAX: Final = 8_192
WINDOW_BYTES_MAX: Final = 4 * 1024 * 1024
WINDOW_MESSAGES_MAX: Final = 64
"""Unacknowledged appends to one follower; at the bound the leader waits for an ack."""

PROPOSALS_WAITING_MAX: Final = 8_192
"""Uncommitted proposals of one leader; one more is ``overloaded``."""

READS_WAITING_MAX: Final = 8_192
"""Reads in hand of one leader; one more is ``overloaded``."""

PROPOSAL_BYTES_MAX: Final = 256 * 1024
"""A larger command is ``too_large``."""

COMMITS_UNTOLD_MAX: Final = 64
"""Followers hear of so many committed entries at once; of fewer after a tick."""

CACHE_ENTRIES_MAX: Final = 16_384
CACHE_BYTES_MAX: Final = 8 * 1024 * 1024
"""Newest log entries kept in memory; older ones are read from disk when needed."""

SNAPSHOT_PART_BYTES_MAX: Final = 256 * 1024
"""Rows of a snapshot in one message; a part may exceed it by one row."""

COPY_IDLE_SECONDS_MAX: Final = 60.0
"""A copy of the tables, made for a backup, is kept for so long without a reader."""

COPY_DONE_SECONDS: Final = 3.0
"""And for so long once all of it was read."""

SNAPSHOT_MEMORY_BYTES_MAX: Final = 8 * 1024 * 1024
"""A snapshot that is being sent is kept in a temporary file beyond this."""

LOG_HELD_ENTRIES_MAX: Final = 500_000
"""Applied entries that a leader's log keeps, whatever ``log_kept`` says, for a follower
that gets a snapshot meanwhile: some 200 MB. One that takes longer gets another."""

COMPACT_ENTRIES_MAX: Final = 2_000
"""Log entries deleted in one transaction; the rest go with the next ones."""

APPLY_ENTRIES_MAX: Final = 2_048
APPLY_BYTES_MAX: Final = 4 * 1024 * 1024
"""Committed entries applied in one transaction; the rest go into the next."""

APPLY_AT_ONCE_MAX: Final = 256
"""More committed entries are not applied between two events, but in a transaction."""

SESSIONS_READ_AHEAD_MAX: Final = 20_000
ROWS_READ_AHEAD_MAX: Final = 512
"""The newest sessions, with their carts, are read into memory after a start: about so
many rows in each tick in which nothing is being written."""

STATEMENT_ROWS: Final = (128, 16, 4, 1)
"""How many rows one statement writes behind: the most of these that are left."""

OBJECTS_KEPT_MAX: Final = 400_000
"""Objects that a replica's writer keeps in memory, such as sessions and carts, with all
lines of these; beyond that it begins anew."""

OBJECTS_UNWRITTEN_MAX: Final = 16_384
"""Objects changed in memory before the tables follow within a transaction that applies
entries; what is applied at once waits for its ticks."""

UNFLUSHED_TICKS_MAX: Final = 80
UNFLUSHED_QUIET_TICKS_MAX: Final = 20
"""For so long the tables may be behind what was applied: while entries keep coming,
and after the last one."""

FLUSH_TURNS: Final = 3
FLUSH_TURN_ENTRIES_PER_TICK: Final = 16
"""Members write their tables in so many turns, so that a majority's logs are free
meanwhile. A turn is longer for more entries."""

AHEAD_ENTRIES_MAX: Final = 8_192
AHEAD_CACHE_BYTES_MAX: Final = 2 * CACHE_BYTES_MAX
"""Entries that a replica applies ahead of its own disk, since a majority has them,
and the log in its memory meanwhile; beyond either, entries wait for that disk."""

DIGEST_ENTRIES: Final = 1_024
DIGEST_ENTRIES_BATCHED: Final = 4_096
"""After every so many entries the digest of the tables is recorded for comparison, so
they are never further behind. The second holds from version 6 on: all members of a
group have to record the same ones."""

DIGESTS_COMPARED_MAX: Final = 64
"""Indexes of which a replica remembers digests, to compare them with others'."""

MARKER_SECONDS: Final = 10.0
"""A leader with traffic adds an entry without a command so often, to be compared at."""

RECOUNT_SECONDS: Final = 60.0
"""Between two recounts of a replica's tables against their digest, at least."""

CHECKED_FIRST_BYTES_MAX: Final = 8 * 1024 * 1024
"""A file that holds no more has its tables recounted before it serves, which takes some
tenths of a second. With a larger one the replica starts unchecked."""

FIRST_RECOUNT_SECONDS: Final = 2.0
"""From an unchecked start to the recount: the election and the replay go first."""

FIRST_RECOUNT_APART_SECONDS: Final = 10.0
"""What each member before it adds to that: about as long as a million rows take."""

RECOUNT_BRIEF_SECONDS_MAX: Final = 1.0
"""Members whose recounts take longer take turns."""

RECOUNT_SHARE_MAX: Final = 0.05
"""Of the time, what a replica's recounts take: large tables are counted less often."""

DIGESTS_KEPT_MAX: Final = 256
"""Digests recorded; the oldest are forgotten first."""

SCAN_ROWS_AT_ONCE: Final = 512
"""Rows that a recount or a snapshot reads in one step."""

DATABASE_WRITERS_MAX: Final = 16
"""Transactions that one process has under way in a database, each on a connection."""

DATABASE_READERS_MAX: Final = 8
"""The same of those that only read."""

DATABASE_STATEMENTS_PREPARED_MAX: Final = 200
"""Statements that each has ready; they differ by how many rows they write, too."""

DATABASE_CONNECT_SECONDS_MAX: Final = 2
"""How long one is waited for."""

DATABASE_SILENCE_SECONDS_MAX: Final = 3
"""After so long without a word from its host a connection is given up."""

DATABASE_LOCK_SECONDS_MAX: Final = 2
"""How long a transaction waits for another one's lock."""

DATABASE_RETRY_SECONDS: Final = 0.05
"""Between two tries where a connection is lost."""

DATABASE_NEWS_SECONDS: Final = 0.02
"""For so long a process collects what it tells others of."""

DATABASE_LOOK_SECONDS: Final = 0.25
"""Between two looks at what other processes have done, for those who watch."""

DATABASE_LOOKS_SKIPPED: Final = 20
"""Of these, where the database tells of it: one may have been missed."""

DATABASE_TIDY_SECONDS: Final = 5.0
"""Between two times at which a process lets go of what has ended: sessions, keys, and
orders that nobody has paid."""

DATABASE_LEADER_SECONDS: Final = 1.0
"""Between two times at which a process asks to be the one that leads, or still is."""

DATABASE_TRIES_MAX: Final = 50
"""How often a transaction is begun anew that others were in the way of."""

REST_SECONDS: Final = 0.003
"""How long a recount pauses behind ``SCAN_ROWS_AT_ONCE``, which take about a third of
that: whoever shops meanwhile shares the interpreter with it."""

LAG_NOTED_ENTRIES: Final = 100
"""A follower that is this far behind is worth a line in the leader's log."""

STOPPED_NOTED_SECONDS: Final = 3.0
"""A group that has lost too many files says so after so long, if that is still so."""

HELLO_AGAIN_SECONDS: Final = 2.0
"""Between two hellos of a replica that does not know its group's founders yet."""

MEMBERS_ASKED_SECONDS: Final = 1.0
"""How often a process asks one replica of each group who its members are."""

MEMBERS_DOUBTED_SECONDS: Final = 0.1
"""How often, at most, it asks all of them, while it finds no leader."""

RECOVERY_TERMS: Final = 2**20
"""A recovered group skips so many terms: more than its lost majority can have used."""

RECONNECT_SECONDS_MIN: Final = 0.02
RECONNECT_SECONDS_MAX: Final = 0.5
CONNECT_SECONDS_MAX: Final = 1.0

LOOK_UP_SECONDS_MAX: Final = 0.5
"""A host whose addresses are not said by then is dialled where it was last."""

PLACING_SECONDS_MAX: Final = 3.0
"""A start waits for so long to hear which of all hosts are this machine."""

PLACING_RETRY_SECONDS: Final = 1.0
"""Where none is known to be, names that nobody knows are asked for again so often."""

TLS_TRIED_AGAIN_SECONDS: Final = 30.0
"""Where TLS is only offered, who does not take it is dialled without for so long."""

CERTIFICATE_DAYS_MIN: Final = 30
"""Whose certificate holds for less is told each day."""

UNACKNOWLEDGED_SECONDS_MAX: Final = 2.0
"""Bytes that the other host has not acknowledged for so long, or had no room for, end
the connection that was made to send them (TCP_USER_TIMEOUT, RFC 5482; Linux alone). TCP
itself waits twice as long after each loss, so that a partition of a minute would last
for two."""

KEEP_ALIVE_IDLE_SECONDS: Final = 15
KEEP_ALIVE_INTERVAL_SECONDS: Final = 5
KEEP_ALIVE_PROBES_MAX: Final = 3
"""A connection that is silent for so long is probed, so often, and ended after so many
probes without an answer: a dead host's lasts for half a minute, not for two hours."""

HAND_OVER_SECONDS_MAX: Final = 0.5
"""A leader that stops waits no longer for another to take its office over."""

DRAIN_SECONDS_MAX: Final = 3.5
"""How long a clean stop waits for the answers to requests in hand."""

CONSOLE_ALONE_SECONDS_MAX: Final = 0.7
"""For so long a stopping console has all replicas at its service; then they stop, too.
"""

STOP_SECONDS_MAX: Final = 4.0
"""Then, replicas that have not stopped are cut off."""

# --- Supervision and the admin line --------------------------------------------------

REOPEN_SECONDS_MIN: Final = 1.0
REOPEN_SECONDS_MAX: Final = 30.0
"""Pauses before a replica opens its file again that its disk has stopped; they double
between these."""

SUPERVISE_REPLY_SECONDS: Final = 0.1
"""A replica killed through its own port lives on for this long: the reply leaves."""

STATUS_SECONDS_MAX: Final = 0.5
"""A replica of another process that has not said by then how it is: unreachable."""

SUPERVISE_SECONDS_MAX: Final = 10.0
"""What another process was asked to do is given up on after this long."""

FAULT_SECONDS_MAX: Final = 600.0
"""A replica that was paused or isolated on purpose is let go after this long."""

TRANSFER_SECONDS_MAX: Final = 3.0
"""An office that was not taken over by then is said to have stayed."""

TRANSFER_POLL_SECONDS: Final = 0.05

CHILD_START_SECONDS_MAX: Final = 30.0
"""A child process that has not started its replica by then is killed."""

CHILD_LINE_CHARACTERS_MAX: Final = 500
"""What a child says is logged and shown up to this length, line by line."""

ADMIN_LINE_BYTES_MAX: Final = 4_096
"""A longer admin line gets one error line, then the connection closes."""

ADMIN_LINES_WAITING_MAX: Final = 64
"""With this many commands unanswered nothing more is read from a connection."""

ADMIN_CONNECTIONS_MAX: Final = 64
"""More admin connections are closed at once."""

ADMIN_UNFINISHED_SECONDS_MAX: Final = 120.0
"""An admin line, which a person may be typing, may be unfinished for this long."""

ADMIN_COMMAND_SECONDS_MAX: Final = 40.0
"""A command without an outcome by then is given up on; it may have been done."""

ADMIN_FAILURES_FREE: Final = 5
ADMIN_FAILURE_SECONDS: Final = 10.0
"""After so many wrong passwords from one host its next ones wait this long."""

ADMIN_FAILURE_HOSTS_MAX: Final = 1_000
"""Hosts whose wrong passwords are remembered; the oldest are forgotten first."""

# --- The console's calls and WebSockets ----------------------------------------------

OPERATOR_CONFIRM_SECONDS_MAX: Final = 1.0
"""A known operator's session that the inventory has not confirmed by then passes."""

OPERATOR_TRUSTED_SECONDS: Final = 3600.0
"""So long after it was confirmed a session passes without the inventory's word."""

OPERATOR_WATCH_SECONDS: Final = 5.0
"""A watch of the cluster has its session confirmed again after so long, and ends where
it has ended."""

OPERATOR_SESSIONS_MAX: Final = 1_000
"""Sessions remembered as the operator's; the longest unconfirmed are forgotten."""

WEBSOCKET_FRAME_BYTES_MAX: Final = 64 * 1024
"""A larger message closes its WebSocket (1009); larger answers leave in pieces."""

REQUESTS_PER_WEBSOCKET_MAX: Final = 32
"""More in flight on one WebSocket are ``overloaded``."""

REQUESTS_OF_WEBSOCKETS_MAX: Final = 4_096
"""More in flight on all WebSockets of a console are ``overloaded``."""

WATCHES_PER_WEBSOCKET_MAX: Final = 32
"""More live on one WebSocket are ``overloaded``."""

WEBSOCKETS_MAX: Final = 1_000
"""More are refused with 503."""

WEBSOCKETS_PER_ADDRESS_MAX: Final = 256
"""More from one peer address are refused with 429; loopback is spared."""

WEBSOCKETS_PER_SESSION_MAX: Final = 5
"""More with one session's cookie are refused with 429."""

WEBSOCKETS_UNREAD_BYTES_MAX: Final = 64 * 1024 * 1024
"""More may not pile up unread on all WebSockets of a console together: whoever is sent
more and does not read it is cut off."""

WEBSOCKET_PING_SECONDS: Final = 20.0
WEBSOCKET_PONG_SECONDS_MAX: Final = 20.0
"""How often a WebSocket is asked for a sign of life, and by when it is cut off."""

# --- Tools ---------------------------------------------------------------------------

IMPORT_WINDOW_ITEMS: Final = 32
"""Items of a catalogue sent before their answers; less than the keys remembered."""

IMPORT_WINDOW_PARTS: Final = 8
"""Parts of a catalogue sent before their answers."""

IMPORT_PATIENCE_SECONDS: Final = 30.0
"""How long an import tries to get further, what it is told to wait aside."""

IMPORT_ERRORS_SHOWN_MAX: Final = 20
"""Wrong lines of a catalogue that are named before it is refused; of more it gives the
number."""

IMPORT_FILE_BYTES_MAX: Final = 16 * 1024 * 1024
"""A larger file is no catalogue, and not read."""

IMPORT_UNZIPPED_BYTES_MAX: Final = 128 * 1024 * 1024
IMPORT_WORKBOOK_CELLS_MAX: Final = 5_000_000
"""A workbook that unfolds to more, or whose sheets reach over more cells, full or not,
is not read."""

IMPORT_ROWS_MAX: Final = 100_000
IMPORT_COLUMNS_MAX: Final = 1_000
IMPORT_CELL_CHARACTERS_MAX: Final = 100_000
"""A file with more rows, columns, or characters in a cell is refused."""

IMPORT_HEAD_ROWS_MAX: Final = 50
"""The names of the columns are looked for in so many rows."""

IMPORT_GUESSED_BYTES_MAX: Final = 64 * 1024
"""Of a file's text so much is looked at to tell its encoding."""

IMPORT_SHOWN_ITEMS_MAX: Final = 20
"""New and changed items that a report shows; of more it gives the number."""

IMPORT_PART_BYTES_MAX: Final = 48 * 1024
IMPORT_PART_SIGNS_MAX: Final = 1_800
"""Parts in which a catalogue is sent have no more bytes, and no more quotes, commas and
brackets."""

CHECK_FINDINGS_SHOWN_MAX: Final = 20
"""Findings about one guarantee that a check names; of more it gives the number."""

LIVE_SECONDS_MAX: Final = 3_600
LIVE_USERS_MAX: Final = 10
"""Of a live check: its accounts stay, and its whole history is searched."""

LIVE_VIOLATIONS_MAX: Final = 1_000
"""Broken checks that a live check keeps; further ones are only counted."""

LIVE_BARS_MAX: Final = 6_000
"""Operations drawn in a live check's timeline; of more, the quick and good ones are
left out first."""

# --- HTTP ----------------------------------------------------------------------------

HTTP_REQUESTS_MAX: Final = 4_096
"""More that wait for their answers, their clients gone or not, are ``overloaded``."""

HTTP_BODY_BYTES_MAX: Final = 64 * 1024
"""A larger request body is ``too_large``."""

HTTP_UPLOADS_MAX: Final = 4
"""Catalogues and pictures that are in memory at once; one more is ``overloaded``."""

HTTP_UPLOAD_SECONDS_MAX: Final = 120.0
"""Such a file that takes longer to arrive is dropped, with its connection."""

UPLOADED_PICTURE_BYTES_MAX: Final = 1024 * 1024

HTTP_LINE_BYTES_MAX: Final = 8 * 1024
HTTP_HEAD_BYTES_MAX: Final = 16 * 1024
HTTP_HEADERS_MAX: Final = 100
"""A longer request line (the URL) or header, more of them in bytes or in number: the
request is ``bad_request``, and its connection ends."""

HTTP_REQUEST_SECONDS_MAX: Final = 30.0
"""A request that takes longer to arrive is dropped, with its connection."""

HTTP_IDLE_SECONDS_MAX: Final = 60.0
"""A connection without a request for longer is closed."""

HTTP_LINGER_SECONDS_MAX: Final = 2.0
"""What is still sent after a request was refused unread is thrown away for so long, so
that its sender gets to read the answer."""

HTTP_STUCK_SECONDS_MAX: Final = 15
"""A connection that is to close and does not take what is left is cut off."""

HTTP_RETRY_AFTER_SECONDS: Final = 1
"""``Retry-After`` where the error itself names no time."""

DEVICE_SECONDS_MAX: Final = 365 * 24 * 3600
"""For so long a browser remembers the last session that it had, ended or not."""

OLD_SESSION_SECONDS_MAX: Final = 0.5
"""A login waits no longer for the session it replaces to end."""

# --- Checkouts -----------------------------------------------------------------------

SETTLEMENTS_AT_ONCE_MAX: Final = 256
"""Orders of a shard on their way through the inventory; more wait their turn."""

RETURNS_AT_ONCE_MAX: Final = 256
"""Orders whose stock is to go back that a shard's leader finds in one look.
"""

SETTLEMENT_RETRY_SECONDS_MIN: Final = 0.05
SETTLEMENT_RETRY_SECONDS_MAX: Final = 1.0
"""Pauses before a step that failed is tried again; they double between these."""

DECISION_FRESH_SECONDS: Final = 1.0
"""For how long a decision of the inventory shows a shard's leader that the next one can
be had too, so that a checkout may begin without asking."""

SETTLEMENTS_REMEMBERED_MAX: Final = 1_024
"""The last settlements that a coordinator has ended. A survey that a checkout has
overtaken finds it pending; to finish it again has six replicas read their files."""

SURVEY_SECONDS: Final = 1.0
"""How often a shard's leader looks for pending orders that nobody waits for."""

AHEAD_LOOK_SECONDS: Final = 60.0
"""How often a leader looks whether log time is ahead of its group's clocks."""

AHEAD_SECONDS_MIN: Final = 60
"""By how much it has to be for an entry that says so."""

DUTY_RETRY_SECONDS_MIN: Final = 0.1
DUTY_RETRY_SECONDS_MAX: Final = 2.0
"""Pauses before a new group's leader tries again to give it what it lacks."""

# --- The process --------------------------------------------------------------------

SWITCH_INTERVAL_SECONDS: Final = 0.0005
"""How long a thread keeps the interpreter where many replicas share one."""

GARBAGE_OBJECTS_MIN: Final = 20_000
"""So many more objects than before, and Python looks for those in cycles."""

LEADER_POLL_SECONDS: Final = 0.02
"""Between two looks whether every group has a leader, at start."""

ADMIN_HOLDER_SECONDS_MAX: Final = 1.0
"""How long whoever holds the admin port may take to say who it is."""

# --- Feeds ---------------------------------------------------------------------------

WATCHES_PER_CONNECTION_MAX: Final = 32
WATCHES_PER_TRUSTED_CONNECTION_MAX: Final = 4_096
"""More live on one connection are ``overloaded``; a connection of the cluster's own
processes carries many users' watches."""

FEED_SECONDS_MIN: Final = 0.02
"""A source's pause between two looks; changes that come meanwhile are merged."""

FEED_SHARE_OF_TIME: Final = 0.2
"""A source of many users' feeds looks for no more of the time; the longer it takes,
the longer it rests."""

DELIVERY_SECONDS_MAX: Final = 15.0
"""An event that a receiver has not taken by then is sent again later."""

DELIVERY_CONNECT_SECONDS_MAX: Final = 5.0

DELIVERY_RETRY_SECONDS_MIN: Final = 1.0
DELIVERY_RETRY_SECONDS_MAX: Final = 300.0
"""Pauses before that; they double between these."""

DELIVERY_GIVEN_UP_SECONDS: Final = 3 * 24 * 3600
"""A receiver that has taken nothing for so long is sent no more until it is resumed."""

WEBHOOK_SECRET_BYTES_MIN: Final = 24

EVENTS_AT_ONCE_MAX: Final = 100
"""Events of orders that are read at once for who watches them."""

EVENTS_SECONDS: Final = 0.5
"""Between two times at which a shard has its new events placed in the feed."""

FEED_RETRY_SECONDS: Final = 1.0
"""A source that may not read its tables tries again after so long."""

FEED_REVISIONS_AT_ONCE_MAX: Final = 64
"""Watchers' different revisions that are looked up at once; the rest come next."""

WATCH_KEEPALIVE_SECONDS: Final = 4.0
"""A watcher hears an empty event after this long without a change."""

# --- What is measured, and shown -----------------------------------------------------

LATENCY_WINDOW_SECONDS: Final = 10
"""Rates and latencies are those of so many last seconds; older ones are forgotten."""

LOOP_DELAY_SECONDS: Final = 0.1
"""Between two looks how late the event loop is."""

OBSERVE_SECONDS: Final = 0.25
OBSERVE_UNWATCHED_SECONDS: Final = 1.0
"""Between two looks at all replicas, while an operator watches and while none does."""

OBSERVE_PATIENCE_SECONDS: Final = 0.1
"""Who has not said by then how it is is shown as it was: one hangs up no others."""

COMMIT_WINDOW_SECONDS: Final = 2.0
"""How fast a group commits is told from the growth of its log in this time."""

DIGESTS_SEEN_MAX: Final = 16
"""Of each replica so many newest digests are held against the others'."""

CONSERVATION_SECONDS: Final = 2.0
"""Between two questions whether stock is conserved."""

BOOKS_SECONDS_MAX: Final = 60.0
"""For so long an answer to that goes on from the one before; then all is read anew."""

DONE_SECONDS_MAX: Final = 15.0
"""What is seen to happen to a replica is what an operator has done to it, if that was
no longer ago (or no longer after)."""

HISTORY_SAMPLE_SECONDS: Final = 60
HISTORY_ITEMS_MAX: Final = 12
"""A console keeps a sample for each such time, with the stock of so many items."""

HISTORY_SECONDS_MAX: Final = 7 * 24 * 3600
HISTORY_SAMPLES_MAX: Final = 240
HISTORY_EVENTS_MAX: Final = 2_000
"""What one ``get_history`` tells of: samples are merged, older events left out."""

HISTORY_SAMPLES_BYTES_MAX: Final = 4 * 1024 * 1024
HISTORY_EVENTS_BYTES_MAX: Final = 256 * 1024
"""At these sizes their files are renamed, as log files are."""

TIMELINE_EVENTS_MAX: Final = 500
"""Events of the cluster that a console remembers; the oldest are forgotten first."""

TIMELINE_SHOWN_FIRST: Final = 200
"""Of those a watcher gets so many at first."""

# --- Configuration and logs ----------------------------------------------------------

CONFIGURATION_BYTES_MAX: Final = 1024 * 1024
"""A larger configuration file is refused."""

CONFIGURATION_ERROR_CHARACTERS_MAX: Final = 1_000
"""Of a longer line about what is wrong with it the middle is left out."""

TIMING_SECONDS_MAX: Final = 3600.0
"""A longer ``[timing]`` value is refused."""

LOG_KEPT_MAX: Final = 100_000_000
"""A larger ``[timing] log_kept`` is refused."""

LOG_MESSAGE_CHARACTERS_MAX: Final = 8_192
"""A longer message is cut in the log file, and says so."""

LOG_TRACEBACK_CHARACTERS_MAX: Final = 32_768
"""Of a longer traceback the log file has the end."""

STRANGERS_LINES_PER_MINUTE_MAX: Final = 20
"""Of what anybody can cause, a port logs no more: who did what is to stay readable."""

LOG_LINES_MAX: Final = 1_000
LOG_LINES_DEFAULT: Final = 200
LOG_TAIL_BYTES_MAX: Final = 256 * 1024
"""Lines that are shown of a log file's end, and the bytes that are looked at for
them: of longer lines there are fewer."""

AUDIT_OTHERS_PER_MINUTE_MAX: Final = 60
"""Refusals that a port puts into the audit log, and as many acts of customers."""

AUDIT_CANCELLATIONS_MAX: Final = 4_096
"""Orders of which a port remembers that the audit log has their cancellation."""

AUDIT_FILE_BYTES_MAX: Final = 64 * 1024 * 1024
LOG_FILE_BYTES_MAX: Final = 16 * 1024 * 1024
LOG_FILES_KEPT: Final = 3
"""A log file that has grown to its size is renamed, and the oldest one is deleted."""

# --- Clients of a group -------------------------------------------------------------

CALLS_PER_GROUP_MAX: Final = 8_192
"""Calls one process has under way to one group; one more is ``overloaded``."""

CALLS_PER_LINK_MAX: Final = 1_000
"""Calls sent and unanswered on one connection to a member; the next ones wait."""

LEADER_SEARCH_SECONDS_MIN: Final = 0.02
LEADER_SEARCH_SECONDS_MAX: Final = 0.05
"""While a group has no leader its members are asked again after this long."""

RETRY_SECONDS_MIN: Final = 0.02
RETRY_SECONDS_MAX: Final = 0.5
"""A call that a leader refused for now is sent again after a pause that doubles."""

PROBE_SECONDS: Final = 0.25
"""A member silent for this long with calls in hand is asked for a heartbeat."""

PROBE_ANSWER_SECONDS_MAX: Final = 0.6
"""A member that owes a heartbeat for longer hangs: its connection is dropped."""

ATTEMPT_SECONDS_MAX: Final = 1.0
"""What a member that no longer leads leaves unanswered for longer is sent again."""

ANSWER_GRACE_SECONDS: Final = 0.5
"""Nothing is sent after a call's deadline, but an answer under way is awaited."""

SWEEP_SECONDS: Final = 0.05
"""How often calls under way are held against their deadlines."""

FEED_SILENCE_SECONDS_MAX: Final = 6.5
"""A feed's source that is silent for longer is replaced by another member."""

LOCATE_HERE_SECONDS_MAX: Final = 0.5
"""How long a balancer waits for its own file's word before it asks the leader."""

LOCATED_USERS_MAX: Final = 100_000
"""Usernames whose shard a balancer remembers; the longest unused go first."""

# A checkout's lines, on their way to the inventory, are the largest request.
assert 12 * CART_LINES_MAX < JSON_SIGNS_MAX
assert STRANGER_LINE_BYTES_MAX < LINE_BYTES_MAX
assert APPEND_BYTES_MAX + PROPOSAL_BYTES_MAX < LINE_BYTES_MAX
assert WINDOW_BYTES_MAX >= APPEND_BYTES_MAX
# A part of a catalogue is a request.
assert IMPORT_PART_BYTES_MAX < HTTP_BODY_BYTES_MAX
assert IMPORT_PART_SIGNS_MAX < JSON_SIGNS_MAX
# A total is exact in a browser.
assert CART_LINES_MAX * QUANTITY_MAX * PRICE_MAX < INTEGER_MAX
assert CACHE_ENTRIES_MAX >= WINDOW_ENTRIES_MAX
assert CACHE_BYTES_MAX >= WINDOW_BYTES_MAX
assert PROPOSALS_WAITING_MAX >= REQUESTS_PER_CONNECTION_MAX
assert WATCH_KEEPALIVE_SECONDS < 5
assert SEND_BUFFER_BYTES_MAX > ANSWERS_BYTES_MAX + LINE_BYTES_MAX
assert CALLS_PER_LINK_MAX < REQUESTS_PER_CONNECTION_MAX
assert ANSWER_GRACE_SECONDS + 2 * SWEEP_SECONDS < 1
assert FEED_SILENCE_SECONDS_MAX > 5
assert ANSWER_GRACE_SECONDS < ANSWER_BACKSTOP_SECONDS
assert ANSWER_BACKSTOP_SECONDS + LISTENER_SWEEP_SECONDS < 1
assert WEBSOCKETS_UNREAD_BYTES_MAX > SEND_BUFFER_BYTES_MAX
# All of a process's end takes less than 5 s.
assert CONSOLE_ALONE_SECONDS_MAX + STOP_SECONDS_MAX < 4.8
assert DRAIN_SECONDS_MAX + CLOSE_SECONDS_MAX < 4.8
