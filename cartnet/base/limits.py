"""Size, count and time limits that several modules share.

A name gives the unit and ends in ``_MAX`` or ``_MIN`` if the value is a bound. The
assertions at the end of the file check how the limits relate to each other.
"""

from __future__ import annotations

from typing import Final

# --- Lines (replica ports) -----------------------------------------------------------

LINE_BYTES_MAX: Final = 1024 * 1024
"""The longest line of the JSON protocol. A longer one gets an error and closes the
connection.
"""

UNAUTHENTICATED_LINE_BYTES_MAX: Final = 64 * 1024
"""The longest line on a connection that has neither logged in nor passed the peer
handshake.
"""

PARTIAL_LINE_BYTES_PER_ADDRESS_MAX: Final = 8 * 1024 * 1024
"""The bytes buffered in incomplete lines from one client address. Beyond this, the
connection with the longest line is closed. Authenticated peers are exempt.
"""

JSON_DEPTH_MAX: Final = 32
"""The deepest JSON nesting in a request. Deeper nesting is a ``bad_request``."""

JSON_DELIMITERS_MAX: Final = 2_000
"""The most quotes, commas and brackets in one request. More are a ``bad_request``."""

INTEGER_MAX: Final = 2**53
"""The largest magnitude of an integer in a request, so that browsers represent it
exactly. A larger one is a ``bad_request``.
"""

REQUEST_ID_CHARACTERS_MAX: Final = 64
"""The longest request id. A longer one is a ``bad_request``."""

CALL_CHARACTERS_MAX: Final = 64
"""The longest call name in a request. A longer one is a ``bad_request``."""

SESSION_CHARACTERS_MAX: Final = 256
"""The longest session token in a request. A longer one is a ``bad_request``."""

ORDER_ID_CHARACTERS_MAX: Final = 128
"""The longest order id in a request. A longer one is a ``bad_request``."""

QUOTED_CHARACTERS_MAX: Final = 60
"""The most characters of untrusted input that an error message or log line quotes."""

HELLO_STRING_CHARACTERS_MAX: Final = 256
"""The longest string in a handshake."""

HELLO_MEMBERS_MAX: Final = 64
"""The most group members that a handshake may list."""

RESPONSE_BACKSTOP_SECONDS: Final = 0.7
"""The grace period after the request timeout. A request that is still unanswered then
fails with ``timeout``.
"""

IDLE_SECONDS_MAX: Final = 600.0
"""A client connection is closed after it has been idle for this long."""

UNFINISHED_LINE_SECONDS_MAX: Final = 10.0
"""A connection is closed if a line takes longer than this to arrive in full."""

BACKLOG_CONNECTIONS_MAX: Final = 512
"""The listen backlog: connections that the kernel queues until they are accepted."""

CHALLENGE_BYTES: Final = 16
"""The length of the random challenge in a handshake."""

LISTENER_SWEEP_SECONDS: Final = 0.25
"""The interval between checks for expired connections, lines and requests."""

HELLO_SECONDS_MAX: Final = 5.0
"""A connection is closed if its handshake takes longer than this."""

CONNECTIONS_PER_ADDRESS_MAX: Final = 256
"""The most connections to one port from one client address. Further ones are closed at
once. Loopback is exempt.
"""

CONNECTIONS_MAX: Final = 4_000
"""The most connections to one port. A further one replaces the oldest unauthenticated
connection, or is closed if there is none.
"""

DESCRIPTORS_RESERVED: Final = 256
"""The number of file descriptors reserved for cluster connections, files and the admin
port.
"""

DESCRIPTORS_RESERVED_SHARE_MAX: Final = 0.25
"""The largest share of the process's file descriptors that may be reserved."""

UNAUTHENTICATED_WHEN_LOW_ON_DESCRIPTORS_MAX: Final = 16
"""When only reserved file descriptors are left, a port with this many unauthenticated
connections closes the oldest one for each new one.
"""

REQUESTS_PER_CONNECTION_MAX: Final = 1_024
"""The most requests in flight on one connection. Further ones get ``overloaded``."""

REQUESTS_PER_REPLICA_MAX: Final = 8_192
"""The most requests in flight on one replica. Further ones get ``overloaded``."""

CLOSE_SECONDS_MAX: Final = 1.0
"""A closing connection is aborted if its peer does not read the remaining data within
this time.
"""

REFUSALS_REMEMBERED_MAX: Final = 1_000
"""The number of rejected peers whose last rejection reason is remembered, so that each
reason is logged once. The oldest are evicted first.
"""

SEND_BUFFER_TRUSTED_BYTES_MAX: Final = 64 * 1024 * 1024
"""The most unsent bytes on a connection from another cartnet process. This is larger
than for a client, because the connection carries many users' responses.
"""

PENDING_RESPONSE_BYTES_MAX: Final = 4 * 1024 * 1024
"""The estimated total size of the responses to one client's in-flight requests. Beyond
this, further requests wait, so that a client that reads its responses never overflows
its send buffer.
"""

WRITE_BATCH_BYTES_MAX: Final = 64 * 1024
"""Writes to a socket are batched until the end of the reactor iteration, or until the
batch exceeds this size.
"""

SEND_BUFFER_BYTES_MAX: Final = 8 * 1024 * 1024
"""The most unsent bytes on one connection. Beyond this a client is disconnected, and
messages to a peer are dropped.
"""

# --- The shop ------------------------------------------------------------------------

USERNAME_CHARACTERS_MAX: Final = 64
"""The longest username."""

PASSWORD_CHARACTERS_MIN: Final = 8
PASSWORD_CHARACTERS_MAX: Final = 128
"""The shortest and the longest password."""

ITEM_ID_CHARACTERS_MAX: Final = 64
"""The longest item id."""

ITEM_NAME_CHARACTERS_MAX: Final = 100
"""The longest item name."""

DESCRIPTION_CHARACTERS_MAX: Final = 5_000
"""The longest item description."""

CATEGORY_CHARACTERS_MAX: Final = 100
"""The longest category name."""

PICTURE_CHARACTERS_MAX: Final = 500
"""The longest URL or file name of an item's picture."""

KEY_CHARACTERS_MAX: Final = 64
"""The longest idempotency key."""

QUANTITY_MAX: Final = 1_000_000
"""The most units of one item in a cart."""

STOCK_MAX: Final = 1_000_000_000
"""The most units of one item in stock."""

PRICE_MAX: Final = 90_000_000
"""The highest price, in the currency's smallest unit."""

CATALOGUE_ITEMS_MAX: Final = 4_000
"""The most items in the catalogue."""

CATALOGUE_BYTES_MAX: Final = LINE_BYTES_MAX - 4_096
"""The encoded size of the whole catalogue without descriptions, which must fit in one
line. A larger catalogue is ``too_large``.
"""

STAGED_ITEMS_MAX: Final = 100
"""The most items in one part of a staged catalogue import."""

STAGED_SECONDS_MAX: Final = 3600
"""A staged catalogue import is discarded if it is not committed within this time."""

CART_LINES_MAX: Final = 100
"""The most distinct items in a cart."""

ORDERS_PER_PAGE_MAX: Final = 1_000
"""The most orders in one page of results."""

ORDERS_PER_PAGE_DEFAULT: Final = 100
"""The default number of orders in one page of results."""

ORDERS_PER_EXPORT_PAGE: Final = 250
"""The number of orders that an export holds in memory at once."""

EXPORT_TIMEOUT_SECONDS: Final = 60.0
"""An export that has started is aborted if a group has no leader for this long."""

EXPORT_RETRY_SECONDS: Final = 0.5
"""The delay between an export's retries while a group has no leader."""

CONTACT_CHARACTERS_MAX: Final = 200
"""The longest one-line contact detail, such as a customer's name."""

ADDRESS_CHARACTERS_MAX: Final = 500
"""The longest postal address."""

NOTE_CHARACTERS_MAX: Final = 500
"""The longest note on an order."""

PAYMENT_MINUTES_DEFAULT: Final = 30
"""The default time allowed for paying an order."""

PAYMENT_MINUTES_MAX: Final = 366 * 24 * 60
"""The longest configurable time for paying an order."""

TAX_MAX: Final = 99
"""The largest whole part of a tax rate, in per cent."""

TOKEN_DAYS_DEFAULT: Final = 365
"""The default lifetime of an API token."""

TOKEN_DAYS_MAX: Final = 3_650
"""The longest lifetime of an API token."""

ORDER_CHANGES_MAX: Final = 100
"""The most changes to one order. Further ones are ``too_large``, except for payments
and a cancellation.
"""

WORKBOOK_SECONDS_MAX: Final = 60.0
"""A workbook is rejected if reading it takes longer than this."""

HTTP_UPLOADS_PER_ADDRESS_MAX: Final = 2
"""The most concurrent uploads from one client address. Loopback is exempt."""

REVISIONS_BEHIND_MAX: Final = 500_000_000
"""A client that is more than this many revisions behind gets the whole catalogue
instead of the changes.
"""

ENTRIES_LOST_MAX: Final = 2 * REVISIONS_BEHIND_MAX
"""The most log entries that a restore or recovery is assumed to lose. The log skips
this many indexes, so that none is reused.
"""

ENTRIES_PER_SECOND_MAX: Final = 100_000
"""An upper bound on how fast a log grows. Multiplied by Unix time, it gives an index
that no earlier log has reached, and that has 15 digits until the year 2286.
"""

ORDER_NUMBERS_SKIPPED_MIN: Final = 1_000
"""The fewest order numbers that a restore or recovery skips, however little time was
lost.
"""

ORDERS_PER_DAY_MAX: Final = 100_000
"""The number of orders assumed to be lost per day, when a restore or recovery skips
order numbers.
"""

STAFF_MAX: Final = 100
"""The most staff accounts. Adding another is ``too_large``."""

RESET_SECONDS_MAX: Final = 3600
"""The lifetime of a password reset link."""

RESETS_PER_USER_MAX: Final = 10
"""The most valid password reset links per account. A new one revokes the oldest."""

RESET_MAILS_PER_HOUR_MAX: Final = 5
"""The most password reset mails sent to one account per hour."""

RESET_REQUESTS_PER_MINUTE_MAX: Final = 10
"""The most password reset requests per minute from one client address. Further ones are
``rate_limited``. Loopback is exempt.
"""

RESET_MAIL_SECONDS_MAX: Final = 1800.0
"""Delivery of a password reset mail is retried for this long."""

RESET_MAILS_WAITING_MAX: Final = 1_000
"""The most password reset mails queued for delivery. Further ones are dropped."""

ORDERS_ANONYMISED_AT_ONCE_MAX: Final = 256
"""The most orders that one log entry anonymises after an account is deleted."""

OPEN_ORDER_SECONDS_MAX: Final = 90 * 24 * 3600
"""An open order blocks the deletion of its account for this long after it was placed.
"""

TOKENS_MAX: Final = 100
"""The most API tokens. Creating another is ``too_large``."""

KEYS_PER_USER_MAX: Final = 1_000
"""The most idempotency keys remembered per user. The oldest are evicted first."""

KEY_SECONDS_MAX: Final = 24 * 3600
"""An idempotency key expires after this long, in log time."""

SESSION_SECONDS_MAX: Final = 30 * 24 * 3600
"""A session expires this long after login, in log time."""

SESSION_IDLE_SLACK_SHARE: Final = 0.1
"""The share of the idle timeout by which a session may outlive it. This lets a
session's use be written to the log only once in that period.
"""

SESSIONS_CACHED_MAX: Final = 20_000
"""The most sessions in each in-memory cache, such as that of their users or of their
last use. Other sessions are read from the tables again.
"""

CALLS_PER_MINUTE_MAX: Final = 6_000
"""The highest rate limit that can be configured for a client address or an account."""

CALLERS_COUNTED_MAX: Final = 4_096
"""The most client addresses or accounts that one rate limit tracks. The least recently
seen are evicted first.
"""

SESSIONS_PER_USER_MAX: Final = 100
"""The most sessions per user. A further login ends the oldest session."""

KEYS_EXPIRED_AT_ONCE_MAX: Final = 4_096
"""The most expired idempotency keys that one log entry deletes, at most once per second
of log time. The rest already count as expired and are deleted later.
"""

SESSIONS_ENDED_AT_ONCE_MAX: Final = 256
"""The most expired sessions that one log entry deletes, at most once per second of log
time. The rest already count as expired and are deleted later.
"""

ORDERS_PAGE_BYTES_MAX: Final = 960 * 1024
"""The encoded size of one page of orders. Orders that do not fit go on the next page.
"""

# --- Passwords -----------------------------------------------------------------------

HASHES_AT_ONCE_MAX: Final = 2
"""The most password hashes that are computed concurrently."""

HASHES_WAITING_MAX: Final = 256
"""The most password hashes that may be queued. Further requests get ``overloaded``."""

LOGIN_FAILURES_BEFORE_DELAY: Final = 5
"""The number of failed logins before further attempts are delayed with
``rate_limited``. Failures are counted per account and client address, or per earlier
session of the account.
"""

LOGIN_DELAY_SECONDS_MAX: Final = 60.0
"""The longest delay imposed after repeated failed logins."""

LOGIN_FAILURES_SECONDS_MAX: Final = 900.0
"""Failed logins are forgotten this long after the most recent one."""

LOGIN_FAILURES_PER_MINUTE_MAX: Final = 20
"""The most failed logins per minute from one client address or for one account. Beyond
this, logins are ``rate_limited`` unless they present an earlier session of the account.
"""

LOGIN_FAILURES_REMEMBERED_MAX: Final = 10_000
"""The most client addresses and accounts whose failed logins are tracked. The oldest
are evicted first.
"""

REGISTRATIONS_PER_MINUTE_MAX: Final = 30
"""The most registrations per minute from one client address. Further ones are
``rate_limited``. Loopback is exempt.
"""

REGISTRATION_ADDRESSES_MAX: Final = 10_000
"""The most client addresses whose registrations are counted. The oldest are evicted
first.
"""

# --- Replication ---------------------------------------------------------------------

TICK_SECONDS: Final = 0.025
"""The length of a Raft tick, the unit of heartbeat intervals and election timeouts."""

REPORT_TICKS: Final = 20
"""The interval at which a replica checks whether to log changes in its peers' state."""

TICKS_CAUGHT_UP_MAX: Final = 2
"""The most missed ticks that are replayed after the event loop has stalled."""

APPEND_ENTRIES_MAX: Final = 1_024
"""The most entries in one AppendEntries message."""

APPEND_BYTES_MAX: Final = 512 * 1024
"""The most bytes of entries in one AppendEntries message."""

WINDOW_ENTRIES_MAX: Final = 8_192
"""The most unacknowledged entries in flight to one follower."""

WINDOW_BYTES_MAX: Final = 4 * 1024 * 1024
"""The most bytes of unacknowledged entries in flight to one follower."""

WINDOW_MESSAGES_MAX: Final = 64
"""The most unacknowledged AppendEntries messages to one follower."""

PROPOSALS_WAITING_MAX: Final = 8_192
"""The most uncommitted proposals on a leader. Further ones get ``overloaded``."""

READS_WAITING_MAX: Final = 8_192
"""The most pending reads on a leader. Further ones get ``overloaded``."""

PROPOSAL_BYTES_MAX: Final = 256 * 1024
"""The largest encoded command. A larger one is ``too_large``."""

COMMITS_UNANNOUNCED_MAX: Final = 64
"""A leader announces its commit index at once when it has advanced by this many
entries. Smaller advances wait for the next tick.
"""

CACHE_ENTRIES_MAX: Final = 16_384
"""The most recent log entries kept in memory. Older ones are read from disk."""

CACHE_BYTES_MAX: Final = 8 * 1024 * 1024
"""The most bytes of recent log entries kept in memory."""

SNAPSHOT_PART_BYTES_MAX: Final = 256 * 1024
"""The size of the rows in one snapshot message. A part may exceed it by one row."""

COPY_IDLE_SECONDS_MAX: Final = 60.0
"""A snapshot taken for a backup is discarded after this long without a read."""

COPY_DONE_SECONDS: Final = 3.0
"""A snapshot taken for a backup is discarded this long after its last part was read."""

SNAPSHOT_MEMORY_BYTES_MAX: Final = 8 * 1024 * 1024
"""An outgoing snapshot that is larger than this is spooled to a temporary file."""

LOG_HELD_ENTRIES_MAX: Final = 500_000
"""The most applied entries (about 200 MB) that a leader retains, regardless of
``log_kept``, while a follower installs a snapshot. A follower that falls further behind
gets another snapshot.
"""

COMPACT_ENTRIES_MAX: Final = 2_000
"""The most log entries that one transaction deletes during compaction."""

APPLY_ENTRIES_MAX: Final = 2_048
"""The most committed entries that one transaction applies."""

APPLY_BYTES_MAX: Final = 4 * 1024 * 1024
"""The most bytes of committed entries that one transaction applies."""

APPLY_AT_ONCE_MAX: Final = 256
"""The most committed entries applied directly in the reactor thread. Larger batches go
to a transaction in the writer thread.
"""

SESSIONS_READ_AHEAD_MAX: Final = 20_000
"""The number of recent sessions that are loaded, with their carts, after a start."""

ROWS_READ_AHEAD_MAX: Final = 512
"""The approximate number of rows that read-ahead loads per tick while the writer is
idle.
"""

STATEMENT_ROWS: Final = (128, 16, 4, 1)
"""The batch sizes, in rows, of the statements that flush objects. The largest that fits
is used first.
"""

OBJECTS_CACHED_MAX: Final = 400_000
"""The most objects, including their lines, in a replica's cache. The cache is cleared
when it grows beyond this.
"""

OBJECTS_DIRTY_MAX: Final = 16_384
"""A transaction that applies entries also flushes if more than this many objects are
dirty. Entries applied in the reactor thread are flushed on a schedule instead.
"""

UNFLUSHED_TICKS_MAX: Final = 80
"""The longest that applied entries stay unflushed while new entries keep arriving."""

UNFLUSHED_QUIET_TICKS_MAX: Final = 20
"""Applied entries are flushed after this many ticks without a new entry."""

FLUSH_TURNS: Final = 3
"""The number of slots over which members stagger their flushes, so that a majority is
always free to append to its log.
"""

FLUSH_TURN_ENTRIES_PER_TICK: Final = 16
"""A member's flush slot lasts one tick for every this many unflushed entries."""

APPLY_AHEAD_ENTRIES_MAX: Final = 8_192
"""The most committed entries that a replica applies before its own disk has them."""

APPLY_AHEAD_CACHE_BYTES_MAX: Final = 2 * CACHE_BYTES_MAX
"""A replica stops applying entries ahead of its own disk when its in-memory log exceeds
this size.
"""

DIGEST_ENTRIES: Final = 1_024
"""The interval, in log entries, at which the tables are flushed and their digest is
recorded, before format version 6.
"""

DIGEST_ENTRIES_BATCHED: Final = 4_096
"""The interval, in log entries, at which the tables are flushed and their digest is
recorded, from format version 6 on. All members must use the same interval.
"""

DIGESTS_COMPARED_MAX: Final = 64
"""The number of log indexes for which a replica remembers digests to compare."""

DIGEST_MARKER_SECONDS: Final = 10.0
"""The interval at which a leader with traffic appends a no-op entry, which makes the
replicas compare their digests.
"""

SCRUB_INTERVAL_SECONDS: Final = 60.0
"""The shortest interval between two scrubs of a replica's tables."""

STARTUP_SCRUB_BYTES_MAX: Final = 8 * 1024 * 1024
"""A database up to this size is scrubbed before the replica starts, which takes a
fraction of a second. A larger one is scrubbed later, in the background.
"""

FIRST_SCRUB_DELAY_SECONDS: Final = 2.0
"""The delay of the first scrub after an unverified start, which lets the election and
the log replay finish first.
"""

FIRST_SCRUB_STAGGER_SECONDS: Final = 10.0
"""The offset between the members' first scrubs: about the time it takes to scrub a
million rows.
"""

UNSTAGGERED_SCRUB_SECONDS_MAX: Final = 1.0
"""If a scrub takes longer than this, the members stagger their scrubs."""

SCRUB_TIME_SHARE_MAX: Final = 0.05
"""The largest share of time that a replica spends scrubbing. Large tables are therefore
scrubbed less often.
"""

DIGESTS_KEPT_MAX: Final = 256
"""The most recorded digests kept in the database. The oldest are deleted first."""

SCAN_ROWS_AT_ONCE: Final = 512
"""The number of rows that a scrub or a snapshot reads with one statement."""

DATABASE_WRITERS_MAX: Final = 16
"""The most concurrent PostgreSQL write transactions per process, each on its own
connection.
"""

DATABASE_READERS_MAX: Final = 8
"""The most concurrent PostgreSQL read transactions per process."""

DATABASE_STATEMENTS_PREPARED_MAX: Final = 200
"""The most prepared statements per PostgreSQL connection. Each batch size of a write is
a separate statement.
"""

DATABASE_CONNECT_SECONDS_MAX: Final = 2
"""The timeout for connecting to PostgreSQL."""

DATABASE_SILENCE_SECONDS_MAX: Final = 3
"""A PostgreSQL connection is dropped after the other end has been silent for this long.
"""

DATABASE_LOCK_SECONDS_MAX: Final = 2
"""The longest that a PostgreSQL transaction waits for a lock."""

DATABASE_RETRY_SECONDS: Final = 0.05
"""The delay before retrying after a PostgreSQL connection is lost."""

DATABASE_NOTIFY_SECONDS: Final = 0.02
"""Change notifications to other processes are batched for this long."""

DATABASE_POLL_SECONDS: Final = 0.25
"""The interval between polls of PostgreSQL for changes that subscribers wait for."""

DATABASE_POLLS_SKIPPED: Final = 20
"""While change notifications work, only one in this many polls runs, in case a
notification was missed.
"""

DATABASE_CLEANUP_SECONDS: Final = 5.0
"""The interval between clean-ups of expired sessions, idempotency keys and unpaid
orders in PostgreSQL.
"""

DATABASE_LEADER_SECONDS: Final = 1.0
"""The interval at which a process tries to acquire, or confirms, its leadership in
PostgreSQL.
"""

DATABASE_TRIES_MAX: Final = 50
"""The most attempts at a PostgreSQL transaction that conflicts with others."""

SCRUB_PAUSE_SECONDS: Final = 0.003
"""The pause after each chunk of a scrub, about three times as long as the chunk takes.
It leaves the GIL to the threads that serve requests.
"""

LAG_WARNING_ENTRIES: Final = 100
"""A leader logs that a follower lags once it is this many entries behind."""

QUORUM_LOST_WARNING_SECONDS: Final = 3.0
"""A group that has lost too many files to form a quorum logs this once the condition
has lasted this long.
"""

HELLO_RETRY_SECONDS: Final = 2.0
"""The interval between handshakes of a replica that does not yet know which storage ids
its group has admitted.
"""

MEMBERS_POLL_SECONDS: Final = 1.0
"""The interval at which a process polls one replica of each group for the group's
members.
"""

MEMBERS_REFRESH_SECONDS_MIN: Final = 0.1
"""The shortest interval between polls of all a group's replicas while no leader is
found.
"""

RECOVERY_TERMS: Final = 2**20
"""The number of terms that a recovered group skips: more than its lost majority can
have used.
"""

RECONNECT_SECONDS_MIN: Final = 0.02
RECONNECT_SECONDS_MAX: Final = 0.5
"""The bounds of the exponential backoff before reconnecting to a peer."""

CONNECT_SECONDS_MAX: Final = 1.0
"""The timeout for connecting to a peer."""

RESOLVE_SECONDS_MAX: Final = 0.5
"""The timeout for resolving a host name. After it, the last known addresses are used.
"""

LOCAL_HOSTS_SECONDS_MAX: Final = 3.0
"""The longest that start-up waits for name resolution to show which configured hosts
are this machine.
"""

LOCAL_HOSTS_RETRY_SECONDS: Final = 1.0
"""The delay before start-up resolves unknown host names again, while none has resolved
to this machine.
"""

TLS_RETRY_SECONDS: Final = 30.0
"""With ``tls = offered``, a peer that does not support TLS is dialled in plain text for
this long before TLS is tried again.
"""

CERTIFICATE_DAYS_MIN: Final = 30
"""A daily warning is logged when a certificate expires in fewer days than this."""

UNACKNOWLEDGED_SECONDS_MAX: Final = 2.0
"""The ``TCP_USER_TIMEOUT`` of outgoing connections (RFC 5482, Linux only): a connection
is closed when its data stays unacknowledged or unsendable for this long. Without it,
TCP's exponential backoff would make a one-minute partition last two minutes.
"""

KEEP_ALIVE_IDLE_SECONDS: Final = 15
"""The idle time after which TCP keep-alive probes begin."""

KEEP_ALIVE_INTERVAL_SECONDS: Final = 5
"""The interval between TCP keep-alive probes."""

KEEP_ALIVE_PROBES_MAX: Final = 3
"""A connection is closed after this many unanswered TCP keep-alive probes. A dead host
is then noticed in half a minute instead of two hours.
"""

SHUTDOWN_TRANSFER_SECONDS_MAX: Final = 0.5
"""The longest that a stopping leader waits for a leadership transfer."""

DRAIN_SECONDS_MAX: Final = 3.5
"""The longest that a graceful shutdown waits for in-flight requests."""

CONSOLE_DRAIN_SECONDS_MAX: Final = 0.7
"""During shutdown, the replicas keep running for up to this long so that the console
can finish its requests.
"""

STOP_SECONDS_MAX: Final = 4.0
"""Replicas that have not shut down within this time are killed."""

# --- Supervision and the admin line --------------------------------------------------

REOPEN_SECONDS_MIN: Final = 1.0
REOPEN_SECONDS_MAX: Final = 30.0
"""The bounds of the exponential backoff before a replica reopens its database after a
disk failure.
"""

SUPERVISE_REPLY_SECONDS: Final = 0.1
"""A replica that is killed through its own port keeps running for this long, so that it
can send the reply.
"""

STATUS_SECONDS_MAX: Final = 0.5
"""A replica in another process counts as unreachable if it does not report its status
within this time.
"""

SUPERVISE_SECONDS_MAX: Final = 10.0
"""The timeout of a supervision request to another process."""

FAULT_SECONDS_MAX: Final = 600.0
"""An injected pause or isolation ends by itself after this long."""

TRANSFER_SECONDS_MAX: Final = 3.0
"""A leadership transfer is reported as failed if it has not completed within this time.
"""

TRANSFER_POLL_SECONDS: Final = 0.05
"""The interval between checks of whether a leadership transfer has completed."""

CHILD_START_SECONDS_MAX: Final = 30.0
"""A child process is killed if it has not started its replica within this time."""

CHILD_LINE_CHARACTERS_MAX: Final = 500
"""Each line of a child process's output is truncated to this length."""

ADMIN_LINE_BYTES_MAX: Final = 4_096
"""The longest line on the admin port. A longer one gets an error and closes the
connection.
"""

ADMIN_LINES_WAITING_MAX: Final = 64
"""An admin connection is not read from while this many commands are queued."""

ADMIN_CONNECTIONS_MAX: Final = 64
"""The most admin connections. Further ones are closed at once."""

ADMIN_UNFINISHED_SECONDS_MAX: Final = 120.0
"""The time allowed for finishing a line on the admin port, where a person may be
typing.
"""

ADMIN_COMMAND_SECONDS_MAX: Final = 40.0
"""The timeout of an admin command. A command that times out may still have taken
effect.
"""

ADMIN_FAILURES_BEFORE_DELAY: Final = 5
"""The number of wrong admin passwords from one host before it is delayed."""

ADMIN_FAILURE_SECONDS: Final = 10.0
"""The time that a host must wait between admin logins once it has sent too many wrong
passwords.
"""

ADMIN_FAILURE_HOSTS_MAX: Final = 1_000
"""The most hosts whose wrong admin passwords are tracked. The oldest are evicted first.
"""

# --- The console's calls and WebSockets ----------------------------------------------

OPERATOR_CONFIRM_SECONDS_MAX: Final = 1.0
"""A known operator session is accepted if the inventory does not confirm or reject it
within this time.
"""

OPERATOR_TRUSTED_SECONDS: Final = 3600.0
"""An operator session is accepted without the inventory for this long after its last
confirmation.
"""

OPERATOR_WATCH_SECONDS: Final = 5.0
"""The interval at which a cluster watch revalidates its session. The watch ends when
the session does.
"""

OPERATOR_SESSIONS_MAX: Final = 1_000
"""The most operator sessions that are cached. The least recently confirmed are evicted
first.
"""

WEBSOCKET_FRAME_BYTES_MAX: Final = 64 * 1024
"""The largest WebSocket message from a client. A larger one closes the WebSocket with
code 1009. Larger responses are fragmented.
"""

REQUESTS_PER_WEBSOCKET_MAX: Final = 32
"""The most requests in flight on one WebSocket. Further ones get ``overloaded``."""

WEBSOCKET_REQUESTS_TOTAL_MAX: Final = 4_096
"""The most requests in flight on all of a console's WebSockets. Further ones get
``overloaded``.
"""

WATCHES_PER_WEBSOCKET_MAX: Final = 32
"""The most watches on one WebSocket. Further ones get ``overloaded``."""

WEBSOCKETS_MAX: Final = 1_000
"""The most WebSockets per console. Further ones get status 503."""

WEBSOCKETS_PER_ADDRESS_MAX: Final = 256
"""The most WebSockets from one client address. Further ones get status 429. Loopback is
exempt.
"""

WEBSOCKETS_PER_SESSION_MAX: Final = 5
"""The most WebSockets per session. Further ones get status 429."""

WEBSOCKETS_UNREAD_BYTES_MAX: Final = 64 * 1024 * 1024
"""The most unsent bytes on all of a console's WebSockets together. Beyond this, a
client that does not read what it is sent is disconnected.
"""

WEBSOCKET_PING_SECONDS: Final = 20.0
"""A WebSocket is pinged after it has been silent for this long."""

WEBSOCKET_PONG_SECONDS_MAX: Final = 20.0
"""A WebSocket is closed if it does not answer a ping within this time."""

# --- Tools ---------------------------------------------------------------------------

IMPORT_WINDOW_ITEMS: Final = 32
"""The most items in flight during an item-by-item import. It must be below the number
of idempotency keys remembered per user.
"""

IMPORT_WINDOW_PARTS: Final = 8
"""The most parts in flight during a staged catalogue import."""

IMPORT_STALL_SECONDS_MAX: Final = 30.0
"""An import fails after this long without progress, not counting waits that the server
asks for.
"""

IMPORT_ERRORS_SHOWN_MAX: Final = 20
"""The most invalid rows that an import lists. Further ones are only counted."""

IMPORT_FILE_BYTES_MAX: Final = 16 * 1024 * 1024
"""The largest catalogue file. A larger one is rejected unread."""

IMPORT_UNZIPPED_BYTES_MAX: Final = 128 * 1024 * 1024
"""The largest uncompressed size of a workbook."""

IMPORT_WORKBOOK_CELLS_MAX: Final = 5_000_000
"""The most cells, including empty ones, that a workbook's sheets may span."""

IMPORT_ROWS_MAX: Final = 100_000
"""The most rows in a catalogue file."""

IMPORT_COLUMNS_MAX: Final = 1_000
"""The most columns in a catalogue file."""

IMPORT_CELL_CHARACTERS_MAX: Final = 100_000
"""The most characters in one cell of a catalogue file."""

IMPORT_HEADER_ROWS_MAX: Final = 50
"""The number of rows that are searched for a catalogue file's column headers."""

IMPORT_ENCODING_SAMPLE_BYTES: Final = 64 * 1024
"""The number of bytes that are sampled to detect a catalogue file's encoding."""

IMPORT_SHOWN_ITEMS_MAX: Final = 20
"""The most new and changed items that an import report lists. Further ones are only
counted.
"""

IMPORT_PART_BYTES_MAX: Final = 48 * 1024
"""The largest part of a staged catalogue import."""

IMPORT_PART_DELIMITERS_MAX: Final = 1_800
"""The most quotes, commas and brackets in one part of a staged catalogue import."""

CHECK_FINDINGS_SHOWN_MAX: Final = 20
"""The most findings that a check lists per guarantee. Further ones are only counted."""

LIVE_SECONDS_MAX: Final = 3_600
"""The longest live check. Its whole history has to be searched afterwards."""

LIVE_USERS_MAX: Final = 10
"""The most accounts in a live check. They remain in the shop afterwards."""

LIVE_VIOLATIONS_MAX: Final = 1_000
"""The most violations that a live check stores. Further ones are only counted."""

LIVE_BARS_MAX: Final = 6_000
"""The most operations drawn in a live check's timeline. Fast, successful ones are
omitted first.
"""

# --- HTTP ----------------------------------------------------------------------------

HTTP_REQUESTS_MAX: Final = 4_096
"""The most HTTP requests in flight, including those whose clients have disconnected.
Further ones get ``overloaded``.
"""

HTTP_BODY_BYTES_MAX: Final = 64 * 1024
"""The largest HTTP request body, except for uploads. A larger one is ``too_large``."""

HTTP_UPLOADS_MAX: Final = 4
"""The most catalogue and picture uploads in memory at once. Further ones get
``overloaded``.
"""

HTTP_UPLOAD_SECONDS_MAX: Final = 120.0
"""The connection is closed if an upload takes longer than this to arrive."""

UPLOADED_PICTURE_BYTES_MAX: Final = 1024 * 1024
"""The largest picture that can be uploaded."""

HTTP_LINE_BYTES_MAX: Final = 8 * 1024
"""The longest HTTP request line or header. A longer one is a ``bad_request`` and closes
the connection.
"""

HTTP_HEAD_BYTES_MAX: Final = 16 * 1024
"""The total size of an HTTP request's headers. A larger one is a ``bad_request`` and
closes the connection.
"""

HTTP_HEADERS_MAX: Final = 100
"""The most headers in an HTTP request. More are a ``bad_request`` and close the
connection.
"""

HTTP_REQUEST_SECONDS_MAX: Final = 30.0
"""The connection is closed if an HTTP request takes longer than this to arrive."""

HTTP_IDLE_SECONDS_MAX: Final = 60.0
"""An HTTP connection is closed after this long without a request."""

HTTP_LINGER_SECONDS_MAX: Final = 2.0
"""After a request is rejected unread, further input is discarded for this long so that
the client can read the response.
"""

HTTP_STUCK_SECONDS_MAX: Final = 15
"""A closing HTTP connection is aborted if the client does not read the remaining data
within this time.
"""

HTTP_RETRY_AFTER_SECONDS: Final = 1
"""The default ``Retry-After``, for errors without a ``retry_after`` detail."""

DEVICE_COOKIE_SECONDS: Final = 365 * 24 * 3600
"""The lifetime of the device cookie, which holds a browser's last session even after it
has ended.
"""

OLD_SESSION_SECONDS_MAX: Final = 0.5
"""The longest that a login waits for the session that it replaces to be ended."""

# --- Checkouts -----------------------------------------------------------------------

SETTLEMENTS_AT_ONCE_MAX: Final = 256
"""The most checkouts that a shard's leader has in progress with the inventory. Further
ones are queued.
"""

RESTOCKS_AT_ONCE_MAX: Final = 256
"""The most orders awaiting restocking that a shard's leader reads in one scan."""

SETTLEMENT_RETRY_SECONDS_MIN: Final = 0.05
SETTLEMENT_RETRY_SECONDS_MAX: Final = 1.0
"""The bounds of the exponential backoff before a failed checkout step is retried."""

DECISION_FRESH_SECONDS: Final = 1.0
"""For this long after the inventory has decided a checkout, a shard's leader begins new
checkouts without first probing the inventory.
"""

SETTLEMENTS_REMEMBERED_MAX: Final = 1_024
"""The number of finished checkouts that a coordinator remembers. A scan that races with
a checkout still sees it as pending, and finishing it again would make six replicas read
from disk.
"""

PENDING_SCAN_SECONDS: Final = 1.0
"""The interval at which a shard's leader scans for pending orders that no request is
waiting for.
"""

CLOCK_SKEW_CHECK_SECONDS: Final = 60.0
"""The interval at which a leader checks whether log time is ahead of its group's
clocks.
"""

CLOCK_SKEW_SECONDS_MIN: Final = 60
"""Log time must be this far ahead of the clocks before the skew is recorded in the log.
"""

LEADER_TASK_RETRY_SECONDS_MIN: Final = 0.1
LEADER_TASK_RETRY_SECONDS_MAX: Final = 2.0
"""The bounds of the exponential backoff before a new group's leader retries an
initialisation step.
"""

# --- The process --------------------------------------------------------------------

SWITCH_INTERVAL_SECONDS: Final = 0.0005
"""The interpreter's thread switch interval in a process that runs many replicas."""

GC_THRESHOLD_OBJECTS: Final = 20_000
"""The garbage collector's threshold: the net number of allocations that triggers a
collection.
"""

LEADER_POLL_SECONDS: Final = 0.02
"""The interval at which start-up checks whether every group has a leader."""

ADMIN_HOLDER_SECONDS_MAX: Final = 1.0
"""The timeout for identifying the process that already occupies the admin port."""

# --- Feeds ---------------------------------------------------------------------------

WATCHES_PER_CONNECTION_MAX: Final = 32
"""The most watches on one client connection. Further ones get ``overloaded``."""

WATCHES_PER_TRUSTED_CONNECTION_MAX: Final = 4_096
"""The most watches on a connection from another cartnet process, which carries many
users' watches.
"""

FEED_SECONDS_MIN: Final = 0.02
"""The shortest interval between two polls of a feed. Changes within it are merged."""

FEED_SHARE_OF_TIME: Final = 0.2
"""The largest share of time spent polling a feed that serves many users. A slow poll is
followed by a longer pause.
"""

DELIVERY_SECONDS_MAX: Final = 15.0
"""The timeout for delivering an event to a subscriber. The delivery is retried later.
"""

DELIVERY_CONNECT_SECONDS_MAX: Final = 5.0
"""The timeout for connecting to a webhook or mail server."""

DELIVERY_RETRY_SECONDS_MIN: Final = 1.0
DELIVERY_RETRY_SECONDS_MAX: Final = 300.0
"""The bounds of the exponential backoff before a failed delivery is retried."""

DELIVERY_SUSPEND_SECONDS: Final = 3 * 24 * 3600
"""A subscriber that has accepted nothing for this long is suspended until it is
resumed.
"""

WEBHOOK_SECRET_BYTES_MIN: Final = 24
"""The shortest webhook signing secret, after Base64 decoding."""

EVENTS_AT_ONCE_MAX: Final = 100
"""The most order events that are read at once for a watch."""

EVENT_REPORT_SECONDS: Final = 0.5
"""The interval at which a shard reports its new order events to the inventory's feed.
"""

FEED_RETRY_SECONDS: Final = 1.0
"""The delay before a feed retries after it could not read its tables."""

FEED_REVISIONS_AT_ONCE_MAX: Final = 64
"""The most distinct subscriber revisions that one poll of a feed looks up."""

WATCH_KEEPALIVE_SECONDS: Final = 4.0
"""A watch gets an empty keep-alive event after this long without a change."""

# --- Monitoring ----------------------------------------------------------------------

LATENCY_WINDOW_SECONDS: Final = 10
"""The length of the sliding window over which rates and latencies are measured."""

LOOP_DELAY_SECONDS: Final = 0.1
"""The interval at which the event loop's delay is sampled."""

OBSERVE_SECONDS: Final = 0.25
"""The interval between polls of all replicas while an operator is watching."""

OBSERVE_UNWATCHED_SECONDS: Final = 1.0
"""The interval between polls of all replicas while no operator is watching."""

OBSERVE_TIMEOUT_SECONDS: Final = 0.1
"""A replica that does not report its status within this time is shown with its previous
status, so that it does not delay the others.
"""

COMMIT_WINDOW_SECONDS: Final = 2.0
"""The window over which a group's commit rate is measured."""

DIGESTS_SEEN_MAX: Final = 16
"""The number of recent digests per replica that the console compares."""

STOCK_CHECK_SECONDS: Final = 2.0
"""The interval between checks that stock is conserved."""

LEDGER_REBUILD_SECONDS: Final = 60.0
"""The stock ledger is updated incrementally for this long, then recomputed from
scratch.
"""

ATTRIBUTION_SECONDS_MAX: Final = 15.0
"""An observed change to a replica is attributed to an operator's action if the two are
at most this far apart.
"""

HISTORY_SAMPLE_SECONDS: Final = 60
"""The interval between the samples in a console's history."""

HISTORY_ITEMS_MAX: Final = 12
"""The most items whose stock is recorded in each sample of a console's history."""

HISTORY_SECONDS_MAX: Final = 7 * 24 * 3600
"""The longest period that ``get_history`` covers."""

HISTORY_SAMPLES_MAX: Final = 240
"""The most samples that ``get_history`` returns. Neighbouring samples are merged."""

HISTORY_EVENTS_MAX: Final = 2_000
"""The most events that ``get_history`` returns. Older ones are omitted."""

HISTORY_SAMPLES_BYTES_MAX: Final = 4 * 1024 * 1024
"""The size at which the file of a console's history samples is rotated."""

HISTORY_EVENTS_BYTES_MAX: Final = 256 * 1024
"""The size at which the file of a console's timeline events is rotated."""

TIMELINE_EVENTS_MAX: Final = 500
"""The most cluster events that a console keeps in memory. The oldest are evicted first.
"""

TIMELINE_SHOWN_FIRST: Final = 200
"""The number of recent cluster events that a new watch receives."""

# --- Configuration and logs ----------------------------------------------------------

CONFIGURATION_BYTES_MAX: Final = 1024 * 1024
"""The largest configuration file."""

CONFIGURATION_ERROR_CHARACTERS_MAX: Final = 1_000
"""A configuration error that is longer than this has its middle elided."""

TIMING_SECONDS_MAX: Final = 3600.0
"""The longest duration in ``[timing]``."""

LOG_KEPT_MAX: Final = 100_000_000
"""The largest value of ``[timing] log_kept``."""

LOG_MESSAGE_CHARACTERS_MAX: Final = 8_192
"""A longer log message is truncated, with a note of how much was cut."""

LOG_TRACEBACK_CHARACTERS_MAX: Final = 32_768
"""Only this many characters from the end of a traceback are logged."""

UNAUTHENTICATED_LOG_LINES_PER_MINUTE_MAX: Final = 20
"""The most log lines per minute and port that unauthenticated clients can cause, so
that they cannot flood the log.
"""

LOG_LINES_MAX: Final = 1_000
"""The most lines of a replica's log that can be requested."""

LOG_LINES_DEFAULT: Final = 200
"""The default number of lines shown from a replica's log."""

LOG_TAIL_BYTES_MAX: Final = 256 * 1024
"""The most bytes read from the end of a log file to show its last lines."""

AUDIT_OTHERS_PER_MINUTE_MAX: Final = 60
"""The most rejected requests per minute and port in the audit log. The same limit
applies separately to customers' actions.
"""

AUDIT_CANCELLATIONS_MAX: Final = 4_096
"""The number of orders whose cancellation a port remembers having audited."""

AUDIT_FILE_BYTES_MAX: Final = 64 * 1024 * 1024
"""The size at which the audit log is rotated."""

LOG_FILE_BYTES_MAX: Final = 16 * 1024 * 1024
"""The size at which a log file is rotated."""

LOG_FILES_KEPT: Final = 3
"""The number of rotated files that are kept for each log."""

# --- Clients of a group -------------------------------------------------------------

CALLS_PER_GROUP_MAX: Final = 8_192
"""The most calls in flight from one process to one group. Further ones get
``overloaded``.
"""

CALLS_PER_LINK_MAX: Final = 1_000
"""The most calls in flight on one connection to a member. Further ones are queued."""

LEADER_SEARCH_SECONDS_MIN: Final = 0.02
LEADER_SEARCH_SECONDS_MAX: Final = 0.05
"""The bounds of the random delay between two searches for a group's leader."""

RETRY_SECONDS_MIN: Final = 0.02
RETRY_SECONDS_MAX: Final = 0.5
"""The bounds of the exponential backoff before a call that failed temporarily is
retried.
"""

PROBE_SECONDS: Final = 0.25
"""A member with calls in flight is probed after it has been silent for this long."""

PROBE_TIMEOUT_SECONDS: Final = 0.6
"""A member that does not answer a probe within this time is disconnected."""

ATTEMPT_SECONDS_MAX: Final = 1.0
"""A call is retried elsewhere if a member that no longer leads has not answered it
within this time.
"""

RESPONSE_GRACE_SECONDS: Final = 0.5
"""A call is not retried after its deadline, but an attempt in flight may take this much
longer.
"""

SWEEP_SECONDS: Final = 0.05
"""The interval at which in-flight calls are checked against their deadlines."""

FEED_SILENCE_SECONDS_MAX: Final = 6.5
"""A watch moves to another member when its current one has been silent for this long.
"""

LOCAL_LOOKUP_SECONDS_MAX: Final = 0.5
"""The longest that a balancer waits for a local directory lookup before it asks the
leader.
"""

LOCATED_USERS_MAX: Final = 100_000
"""The most usernames in a balancer's shard cache. The least recently used are evicted
first.
"""

# The largest request is a checkout's list of lines, sent to the inventory.
assert 12 * CART_LINES_MAX < JSON_DELIMITERS_MAX
assert UNAUTHENTICATED_LINE_BYTES_MAX < LINE_BYTES_MAX
assert APPEND_BYTES_MAX + PROPOSAL_BYTES_MAX < LINE_BYTES_MAX
assert WINDOW_BYTES_MAX >= APPEND_BYTES_MAX
# Each part of a catalogue import must fit in one request.
assert IMPORT_PART_BYTES_MAX < HTTP_BODY_BYTES_MAX
assert IMPORT_PART_DELIMITERS_MAX < JSON_DELIMITERS_MAX
# An order's total must be an exact number in JavaScript.
assert CART_LINES_MAX * QUANTITY_MAX * PRICE_MAX < INTEGER_MAX
assert CACHE_ENTRIES_MAX >= WINDOW_ENTRIES_MAX
assert CACHE_BYTES_MAX >= WINDOW_BYTES_MAX
assert PROPOSALS_WAITING_MAX >= REQUESTS_PER_CONNECTION_MAX
assert WATCH_KEEPALIVE_SECONDS < 5
assert SEND_BUFFER_BYTES_MAX > PENDING_RESPONSE_BYTES_MAX + LINE_BYTES_MAX
assert CALLS_PER_LINK_MAX < REQUESTS_PER_CONNECTION_MAX
assert RESPONSE_GRACE_SECONDS + 2 * SWEEP_SECONDS < 1
assert FEED_SILENCE_SECONDS_MAX > 5
assert RESPONSE_GRACE_SECONDS < RESPONSE_BACKSTOP_SECONDS
assert RESPONSE_BACKSTOP_SECONDS + LISTENER_SWEEP_SECONDS < 1
assert WEBSOCKETS_UNREAD_BYTES_MAX > SEND_BUFFER_BYTES_MAX
# A complete shutdown must take less than five seconds.
assert CONSOLE_DRAIN_SECONDS_MAX + STOP_SECONDS_MAX < 4.8
assert DRAIN_SECONDS_MAX + CLOSE_SECONDS_MAX < 4.8
