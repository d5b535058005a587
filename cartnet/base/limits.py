"""Size, count and time limits that several modules share.

A limit that only one module uses is defined in that module, unless an assertion at the
end of this file relates it to another limit. ``docs/reference/limits.md`` lists the
limits that users can reach.

A name gives the unit, and ends in ``_MAX`` or ``_MIN`` if the value is a bound.
"""

from typing import Final

# --- Requests -------------------------------------------------------------------------

LINE_BYTES_MAX: Final = 1024 * 1024
"""The longest line of the JSON protocol. A longer one gets an error and closes the
connection.
"""

UNAUTHENTICATED_LINE_BYTES_MAX: Final = 64 * 1024
"""The longest line on a connection that has neither logged in nor passed the peer
handshake.
"""

HTTP_BODY_BYTES_MAX: Final = 64 * 1024
"""The largest HTTP request body, except for uploads. A larger one is ``too_large``."""

WEBSOCKET_FRAME_BYTES_MAX: Final = 64 * 1024
"""The largest WebSocket message from a client. A larger one closes the WebSocket with
code 1009. Larger responses are fragmented.
"""

JSON_DELIMITERS_MAX: Final = 10_000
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

KEY_CHARACTERS_MAX: Final = 64
"""The longest idempotency key."""

RESPONSE_BACKSTOP_SECONDS: Final = 0.7
"""The grace period after the request timeout. A request that is still unanswered at the
end of this period fails with ``timeout``.
"""

QUOTED_CHARACTERS_MAX: Final = 60
"""The most characters of untrusted input that an error message or log line quotes."""

# --- Connections ----------------------------------------------------------------------

CONNECTIONS_MAX: Final = 4_000
"""The most connections to a replica's port. A further one replaces the oldest
unauthenticated connection, or is closed if there is none.
"""

BACKLOG_CONNECTIONS_MAX: Final = 4_096
"""The listen backlog: connections that the kernel queues until they are accepted."""

CONNECTIONS_PER_ADDRESS_MAX: Final = 256
"""The most connections to one port from one client address. Further ones are closed at
once. Loopback is exempt.
"""

UNAUTHENTICATED_WHEN_LOW_ON_DESCRIPTORS_MAX: Final = 16
"""When the process is nearly out of file descriptors, a port keeps at most this many
unauthenticated connections. Each new one then closes the oldest.
"""

REQUESTS_PER_CONNECTION_MAX: Final = 1_024
"""The most requests in flight on one connection. Further ones get ``overloaded``."""

PENDING_RESPONSE_BYTES_MAX: Final = 4 * 1024 * 1024
"""A limit on the estimated total size of the responses that one client is waiting for.
Further requests wait, so that the send buffer of a client that keeps reading never
overflows.
"""

SEND_BUFFER_BYTES_MAX: Final = 8 * 1024 * 1024
"""The most unsent bytes on one connection. Beyond this a client is disconnected, and
messages to a peer are dropped.
"""

WEBSOCKETS_UNREAD_BYTES_MAX: Final = 64 * 1024 * 1024
"""The most unsent bytes on all WebSockets of one web server together. Beyond this, a
client that does not read what it is sent is disconnected.
"""

IDLE_SECONDS_MAX: Final = 600.0
"""A client connection is closed after it has been idle for this long."""

UNFINISHED_LINE_SECONDS_MAX: Final = 10.0
"""A connection is closed if a line takes longer than this to arrive in full."""

CLOSE_SECONDS_MAX: Final = 1.0
"""A closing connection is aborted if its peer does not read the remaining data within
this time.
"""

LISTENER_SWEEP_SECONDS: Final = 0.25
"""The interval between checks for expired connections, lines and requests."""

CONNECT_SECONDS_MAX: Final = 1.0
"""The timeout for a TCP connection to a replica. A call that has time left tries again.
"""

UNACKNOWLEDGED_SECONDS_MAX: Final = 2.0
"""The ``TCP_USER_TIMEOUT`` of outgoing connections (RFC 5482, Linux only): a connection
is closed when its data stays unacknowledged or unsendable for this long. Without it,
TCP's exponential backoff would make a one-minute partition last two minutes.
"""

HELLO_SECONDS_MAX: Final = 5.0
"""A connection is closed if its handshake takes longer than this."""

HELLO_MEMBERS_MAX: Final = 64
"""The most group members that a handshake may list."""

CHALLENGE_BYTES: Final = 16
"""The length of the random challenge in a handshake."""

# --- Accounts -------------------------------------------------------------------------

USERNAME_CHARACTERS_MAX: Final = 64
"""The longest username."""

PASSWORD_CHARACTERS_MIN: Final = 8
PASSWORD_CHARACTERS_MAX: Final = 128
"""The shortest and the longest password."""

SESSION_SECONDS_MAX: Final = 30 * 24 * 3600
"""A session expires this long after login, by the group's replicated clock."""

SESSIONS_CACHED_MAX: Final = 20_000
"""The most login sessions in each in-memory cache, such as the cache of each session's
user. Other sessions are read from the database again.
"""

SESSIONS_ENDED_AT_ONCE_MAX: Final = 256
"""The most expired sessions that one log entry deletes. This cleanup runs at most once
per second of the replicated clock. Any further sessions already count as expired and
are deleted later.
"""

LOGIN_DELAY_SECONDS_MAX: Final = 60.0
"""The longest delay imposed after repeated failed logins."""

LOGIN_FAILURES_REMEMBERED_MAX: Final = 10_000
"""The most client addresses and accounts whose failed logins are tracked. The oldest
are evicted first.
"""

KEYS_PER_USER_MAX: Final = 1_000
"""The most idempotency keys remembered per user. The oldest are evicted first."""

KEY_SECONDS_MAX: Final = 24 * 3600
"""An idempotency key expires after this long, by the group's replicated clock."""

# --- Catalogue, carts and orders ------------------------------------------------------

CATALOGUE_ITEMS_MAX: Final = 1_000_000
"""The most items in the catalogue."""

SMALL_CATALOGUE_ITEMS_MAX: Final = 4_000
"""The most items in a catalogue or an import that counts as small. ``get_inventory``
can list only a small catalogue.
"""

ITEM_IDS_MAX: Final = 200
"""The most ids in one ``get_items`` or ``watch_items``, and items with a position."""

ITEM_ID_CHARACTERS_MAX: Final = 64
"""The longest item id."""

ITEM_NAME_CHARACTERS_MAX: Final = 255
"""The longest item name."""

CATEGORY_CHARACTERS_MAX: Final = 255
"""The longest category, including the names of its parents."""

LABEL_CHARACTERS_MAX: Final = 100
"""The longest name of a group of variants, and the longest name or value of an option.
"""

ITEM_OPTIONS_MAX: Final = 5
"""The most named options of one item."""

ITEM_PICTURES_MAX: Final = 12
"""The most pictures of one item."""

DESCRIPTION_CHARACTERS_MAX: Final = 5_000
"""The longest item description."""

DESCRIPTION_MARKDOWN_CHARACTERS_MAX: Final = 10_000
"""The longest formatted item description, including its markup."""

PICTURE_CHARACTERS_MAX: Final = 500
"""The longest URL or file name of an item's picture."""

UPLOADED_PICTURE_BYTES_MAX: Final = 25 * 1024 * 1024
"""The largest picture that can be uploaded."""

PRICE_MAX: Final = 10**15
"""The highest price, in the currency's smallest unit."""

STOCK_MAX: Final = 1_000_000_000
"""The most units of one item in stock."""

CART_LINES_MAX: Final = 100
"""The most distinct items in a cart."""

QUANTITY_MAX: Final = 1_000_000
"""The most units of one item in a cart."""

ORDER_CHANGES_MAX: Final = 100
"""The most changes to one order. Further ones fail with ``too_large``, except for
payments and a cancellation.
"""

ORDER_SWAPS_MAX: Final = 5
"""The most successful `swap_items` calls for one order."""

SWAP_LINES_MAX: Final = 20
"""The most entries in the `swaps` of one `swap_items` call."""

ADDITIONS_MAX: Final = 5
"""The most uncancelled additions to one order."""

RESENDS_MAX: Final = 5
"""The most times that staff can send one order's confirmation again."""

ORDERS_PAGE_BYTES_MAX: Final = 960 * 1024
"""The largest encoded size of one page of orders. Orders that do not fit go on the next
page.
"""

# --- Catalogue imports ----------------------------------------------------------------

IMPORT_FILE_BYTES_MAX: Final = 2 * 1024**3
"""The largest catalogue file. A larger one is rejected unread."""

IMPORT_COLUMNS_MAX: Final = 1_000
"""The most columns in a catalogue file."""

IMPORT_ROW_CHARACTERS_MAX: Final = 1_000_000
"""The most characters in one row of a catalogue file."""

IMPORT_HEADER_ROWS_MAX: Final = 50
"""The number of rows that are searched for a catalogue file's column headers."""

IMPORT_SHOWN_ITEMS_MAX: Final = 20
"""The most new and changed items that an import report lists. Further ones are only
counted.
"""

STAGED_ITEMS_MAX: Final = 100
"""The most items in one part of a small import."""

IMPORT_JOB_PART_ITEMS_MAX: Final = 500
"""The most items in one part of an import job."""

IMPORT_PART_BYTES_MAX: Final = 48 * 1024
"""The largest part of a catalogue import that is sent in several parts."""

IMPORT_PART_DELIMITERS_MAX: Final = 1_800
"""The most quotes, commas and brackets in the JSON of one part of a catalogue import.
"""

# --- Feeds and notifications ----------------------------------------------------------

FEED_SECONDS_MIN: Final = 0.02
"""The shortest interval between two checks for changes to send to subscribers. Changes
within one interval are merged.
"""

FEED_RETRY_SECONDS: Final = 1.0
"""The delay before a change feed retries after it could not read the replica's state.
"""

WATCH_KEEPALIVE_SECONDS: Final = 4.0
"""A subscriber gets an empty keep-alive event after this long without a change."""

FEED_SILENCE_SECONDS_MAX: Final = 6.5
"""A subscription moves to another replica when its current replica has been silent for
this long.
"""

EVENT_REPORT_SECONDS: Final = 0.5
"""The interval at which a shard reports its new order events to the inventory group,
which publishes them in its feed.
"""

DELIVERY_CONNECT_SECONDS_MAX: Final = 5.0
"""The timeout for connecting to a webhook or mail server."""

DELIVERY_RETRY_SECONDS_MIN: Final = 1.0
DELIVERY_RETRY_SECONDS_MAX: Final = 300.0
"""The bounds of the exponential backoff before a failed delivery is retried."""

# --- Replication ----------------------------------------------------------------------

TICK_SECONDS: Final = 0.025
"""The length of a Raft tick, the unit of heartbeat intervals and election timeouts."""

PROPOSAL_BYTES_MAX: Final = 256 * 1024
"""The largest encoded command. A larger one is ``too_large``."""

PROPOSALS_WAITING_MAX: Final = 8_192
"""The most uncommitted proposals on a leader. Further ones get ``overloaded``."""

APPEND_ENTRIES_MAX: Final = 1_024
"""The most entries in one AppendEntries message."""

APPEND_BYTES_MAX: Final = 512 * 1024
"""The most bytes of entries in one AppendEntries message."""

WINDOW_ENTRIES_MAX: Final = 8_192
"""The most unacknowledged entries in flight to one follower."""

WINDOW_BYTES_MAX: Final = 4 * 1024 * 1024
"""The most bytes of unacknowledged entries in flight to one follower."""

CACHE_ENTRIES_MAX: Final = 16_384
"""The maximum number of recent log entries in memory. Older ones are read from disk."""

CACHE_BYTES_MAX: Final = 8 * 1024 * 1024
"""The most bytes of recent log entries kept in memory."""

APPLY_ENTRIES_MAX: Final = 2_048
"""The most committed entries that one transaction applies."""

APPLY_BYTES_MAX: Final = 4 * 1024 * 1024
"""The most bytes of committed entries that one transaction applies."""

OBJECTS_CACHED_MAX: Final = 400_000
"""The most objects in a replica's cache, counting child rows such as cart lines. The
cache is cleared when it grows beyond this.
"""

GC_THRESHOLD_OBJECTS: Final = 20_000
"""The garbage collector's threshold: the net number of allocations that triggers a
collection.
"""

STARTUP_SCRUB_BYTES_MAX: Final = 8 * 1024 * 1024
"""A database file up to this size is checked for damage before the replica starts,
which takes a fraction of a second. A larger one is checked later, in the background.
"""

CLOCK_SKEW_SECONDS_MIN: Final = 60
"""The replicated clock must be this far ahead of real time before the difference is
recorded in the Raft log.
"""

# --- Clients of a group ---------------------------------------------------------------

CALLS_PER_LINK_MAX: Final = 1_000
"""The most calls in flight on one connection to a replica. Further ones are queued."""

LEADER_SEARCH_SECONDS_MIN: Final = 0.02
LEADER_SEARCH_SECONDS_MAX: Final = 0.05
"""The bounds of the random delay between two searches for a group's leader."""

RETRY_SECONDS_MIN: Final = 0.02
RETRY_SECONDS_MAX: Final = 0.5
"""The bounds of the exponential backoff before a call that failed temporarily is
retried.
"""

RESPONSE_GRACE_SECONDS: Final = 0.5
"""A call is not retried after its deadline, but an attempt that is already in flight
gets this much extra time to finish.
"""

SWEEP_SECONDS: Final = 0.05
"""The interval at which in-flight calls are checked against their deadlines."""

# --- Gaps after a restore or recovery -------------------------------------------------

REVISIONS_BEHIND_MAX: Final = 500_000_000
"""A client whose copy of the catalogue is more than this many revisions old gets the
whole catalogue instead of the changes.
"""

ENTRIES_LOST_MAX: Final = 2 * REVISIONS_BEHIND_MAX
"""The most log entries that a restore or recovery is assumed to lose. The log skips
this many indexes, so that none is reused.
"""

ENTRIES_PER_SECOND_MAX: Final = 100_000
"""An upper bound on how fast a Raft log grows. Multiplying this rate by the current
Unix time gives a log index that no earlier log can have reached. That index has 15
digits until the year 2286.
"""

ORDER_NUMBERS_SKIPPED_MIN: Final = 1_000
"""After a restore or recovery, at least this many order numbers are skipped, because
lost orders may have used them.
"""

ORDERS_PER_DAY_MAX: Final = 100_000
"""The assumed number of orders per day. A restore or recovery uses it to estimate how
many order numbers the lost orders had, and skips those numbers.
"""

# --- PostgreSQL -----------------------------------------------------------------------

DATABASE_CONNECT_SECONDS_MAX: Final = 2
"""The timeout for connecting to PostgreSQL."""

DATABASE_SILENCE_SECONDS_MAX: Final = 3
"""A PostgreSQL connection is dropped after the other end has been silent for this long.
"""

DATABASE_RETRY_SECONDS: Final = 0.05
"""The delay before retrying after a PostgreSQL connection is lost."""

# --- Administration and shutdown ------------------------------------------------------

SLOW_HOST_SECONDS_MAX: Final = 10
"""The time for which a command waits for a process that accepts connections but does
not answer. ``cartnet backup`` and ``cartnet recover`` wait for a minute instead. A
client closes its connection to a replica that has been silent for this long.
"""

ADMIN_COMMAND_SECONDS_MAX: Final = 40.0
"""The timeout of an admin command. A command that times out may still have taken
effect.
"""

SUPERVISE_REPLY_SECONDS: Final = 0.1
"""When a ``kill`` command arrives on a replica's own port, the replica keeps running
for this long so that it can send the reply.
"""

OBSERVE_TIMEOUT_SECONDS: Final = 0.1
"""When the status of all replicas is collected, one that does not answer within this
time is shown with its previous status, so that it does not delay the report.
"""

LOG_LINES_DEFAULT: Final = 200
"""The default number of lines shown from a replica's log."""

CHECK_FINDINGS_SHOWN_MAX: Final = 20
"""The most violations of each guarantee that a consistency check lists. Further ones
are only counted.
"""

DRAIN_SECONDS_MAX: Final = 3.5
"""The longest that a graceful shutdown waits for in-flight requests."""

CONSOLE_DRAIN_SECONDS_MAX: Final = 0.7
"""During shutdown, the replicas keep running for up to this long so that the web server
can finish its requests.
"""

STOP_SECONDS_MAX: Final = 4.0
"""Replicas that have not shut down within this time are killed."""

# --- Relations between the limits -----------------------------------------------------

# A checkout's list of lines must fit in one request to the inventory.
assert 12 * CART_LINES_MAX < JSON_DELIMITERS_MAX
assert UNAUTHENTICATED_LINE_BYTES_MAX < LINE_BYTES_MAX

# Each part of a catalogue import must fit in one request.
assert IMPORT_PART_BYTES_MAX < HTTP_BODY_BYTES_MAX
assert IMPORT_PART_DELIMITERS_MAX < JSON_DELIMITERS_MAX

# A price must be an exact number in JavaScript. Totals are checked at the checkout.
assert PRICE_MAX < INTEGER_MAX

# An AppendEntries message must fit in a protocol line and in the window of
# unacknowledged entries. That window must fit in the log's cache.
assert APPEND_BYTES_MAX + PROPOSAL_BYTES_MAX < LINE_BYTES_MAX
assert WINDOW_BYTES_MAX >= APPEND_BYTES_MAX
assert CACHE_ENTRIES_MAX >= WINDOW_ENTRIES_MAX
assert CACHE_BYTES_MAX >= WINDOW_BYTES_MAX

# One well-behaved connection must not hit the limits of the layer behind it.
assert CALLS_PER_LINK_MAX < REQUESTS_PER_CONNECTION_MAX
assert PROPOSALS_WAITING_MAX >= REQUESTS_PER_CONNECTION_MAX
assert SEND_BUFFER_BYTES_MAX > PENDING_RESPONSE_BYTES_MAX + LINE_BYTES_MAX
assert WEBSOCKETS_UNREAD_BYTES_MAX > SEND_BUFFER_BYTES_MAX

# A healthy watch gets an event at least every five seconds.
assert WATCH_KEEPALIVE_SECONDS < 5
assert FEED_SILENCE_SECONDS_MAX > 5

# Every request gets a response within one second after the request timeout.
assert RESPONSE_GRACE_SECONDS + 2 * SWEEP_SECONDS < 1
assert RESPONSE_GRACE_SECONDS < RESPONSE_BACKSTOP_SECONDS
assert RESPONSE_BACKSTOP_SECONDS + LISTENER_SWEEP_SECONDS < 1

# A complete shutdown must take less than five seconds.
assert CONSOLE_DRAIN_SECONDS_MAX + STOP_SECONDS_MAX < 4.8
assert DRAIN_SECONDS_MAX + CLOSE_SECONDS_MAX < 4.8
