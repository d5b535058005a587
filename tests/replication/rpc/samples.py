"""Valid lines of the request protocol."""

from cartnet.replication.rpc.requests import encode_request

SAMPLES = [
    encode_request(1, "add_to_cart", {"item": "A", "quantity": 2}, session="s1.x"),
    encode_request("é:1", "get_cart", stale=True, session="s1.x"),
    encode_request(-5, "checkout", {"expected_total": 5}, key="k 1", session="s1.x"),
    encode_request(
        3, "put_item", {"item": "A", "name": 'T: "é"', "price": 1, "stock": 0}
    ),
    encode_request(4, "login", {"username": "Ann", "password": "hunter22"}),
    encode_request(5, "watch_inventory", {"from_revision": 7}),
    b'{"id":1,"call":"ping"}',
]
