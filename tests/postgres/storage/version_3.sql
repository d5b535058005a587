-- A shop of one shard, as release 0.2.0 makes its tables: version 3.

CREATE SCHEMA "lb";
CREATE SEQUENCE "lb".log_index CACHE 1;
CREATE TABLE "lb".counters (one bigint PRIMARY KEY, revision bigint NOT NULL);
INSERT INTO "lb".counters VALUES (1, 0);
CREATE TABLE "lb".machine (id bigint NOT NULL, group_id text, log_time bigint NOT NULL, version bigint NOT NULL, ahead bigint NOT NULL, PRIMARY KEY (id));
CREATE TABLE "lb".homes (username text NOT NULL, shard text NOT NULL, PRIMARY KEY (username));
INSERT INTO "lb".machine (id, log_time, version, ahead) VALUES (1, 0, 3, 0);

CREATE SCHEMA "s1";
CREATE SEQUENCE "s1".log_index CACHE 1;
CREATE TABLE "s1".counters (one bigint PRIMARY KEY, revision bigint NOT NULL);
INSERT INTO "s1".counters VALUES (1, 0);
CREATE TABLE "s1".machine (id bigint NOT NULL, group_id text, log_time bigint NOT NULL, version bigint NOT NULL, ahead bigint NOT NULL, PRIMARY KEY (id));
CREATE TABLE "s1".accounts (username text NOT NULL, password_hash text NOT NULL, creation_key text, created_at bigint NOT NULL, PRIMARY KEY (username));
CREATE TABLE "s1".sessions (session text NOT NULL, username text NOT NULL, opened_index bigint NOT NULL, ends_at bigint NOT NULL, PRIMARY KEY (session));
CREATE INDEX sessions_of_user ON "s1".sessions (username, opened_index);
CREATE INDEX sessions_by_end ON "s1".sessions (ends_at);
CREATE TABLE "s1".remembered_keys (log_index bigint NOT NULL, username text NOT NULL, key text NOT NULL, number bigint NOT NULL, call text NOT NULL, arguments text NOT NULL, remembered_at bigint NOT NULL, order_index bigint, refusal text, PRIMARY KEY (log_index), UNIQUE (username, key), UNIQUE (username, number));
CREATE TABLE "s1".carts (username text NOT NULL, version bigint NOT NULL, pending text, PRIMARY KEY (username));
CREATE TABLE "s1".cart_lines (username text NOT NULL, item text NOT NULL, added_index bigint NOT NULL, quantity bigint NOT NULL, PRIMARY KEY (username, item));
CREATE TABLE "s1".orders (log_index bigint NOT NULL, order_id text NOT NULL, username text NOT NULL, key text, expected_total bigint, total bigint, placed_at bigint, cart_version bigint, PRIMARY KEY (log_index));
CREATE INDEX orders_of_user ON "s1".orders (username, log_index);
CREATE INDEX orders_pending ON "s1".orders (log_index) WHERE placed_at IS NULL;
CREATE TABLE "s1".order_lines (log_index bigint NOT NULL, position bigint NOT NULL, item text NOT NULL, quantity bigint NOT NULL, name text, price bigint, PRIMARY KEY (log_index, position));
CREATE TABLE "s1".last_order (id bigint NOT NULL, log_index bigint NOT NULL, PRIMARY KEY (id));
INSERT INTO "s1".machine (id, log_time, version, ahead) VALUES (1, 0, 3, 0);

CREATE SCHEMA "it";
CREATE SEQUENCE "it".log_index CACHE 1;
CREATE TABLE "it".counters (one bigint PRIMARY KEY, revision bigint NOT NULL);
INSERT INTO "it".counters VALUES (1, 0);
CREATE TABLE "it".machine (id bigint NOT NULL, group_id text, log_time bigint NOT NULL, version bigint NOT NULL, ahead bigint NOT NULL, PRIMARY KEY (id));
CREATE TABLE "it".accounts (username text NOT NULL, password_hash text NOT NULL, creation_key text, created_at bigint NOT NULL, PRIMARY KEY (username));
CREATE TABLE "it".sessions (session text NOT NULL, username text NOT NULL, opened_index bigint NOT NULL, ends_at bigint NOT NULL, PRIMARY KEY (session));
CREATE INDEX sessions_of_user ON "it".sessions (username, opened_index);
CREATE INDEX sessions_by_end ON "it".sessions (ends_at);
CREATE TABLE "it".remembered_keys (log_index bigint NOT NULL, username text NOT NULL, key text NOT NULL, number bigint NOT NULL, call text NOT NULL, arguments text NOT NULL, remembered_at bigint NOT NULL, order_index bigint, refusal text, PRIMARY KEY (log_index), UNIQUE (username, key), UNIQUE (username, number));
CREATE TABLE "it".items (item text NOT NULL, name text NOT NULL, price bigint NOT NULL, stock bigint NOT NULL, removed bigint NOT NULL, revision bigint NOT NULL, initial_stock bigint NOT NULL, operator_changes bigint NOT NULL, PRIMARY KEY (item));
CREATE INDEX items_by_revision ON "it".items (revision);
CREATE TABLE "it".takings (group_id text NOT NULL, order_index bigint NOT NULL, total bigint NOT NULL, taken_at bigint NOT NULL, PRIMARY KEY (group_id, order_index));
CREATE TABLE "it".taking_lines (group_id text NOT NULL, order_index bigint NOT NULL, position bigint NOT NULL, item text NOT NULL, name text NOT NULL, quantity bigint NOT NULL, price bigint NOT NULL, PRIMARY KEY (group_id, order_index, position));
CREATE TABLE "it".refused_takes (group_id text NOT NULL, order_index bigint NOT NULL, decision text NOT NULL, PRIMARY KEY (group_id, order_index));
CREATE TABLE "it".finished_orders (group_id text NOT NULL, finished_index bigint NOT NULL, PRIMARY KEY (group_id));
INSERT INTO "it".machine (id, log_time, version, ahead) VALUES (1, 0, 3, 0);
