"""The WebSocket interface.

Read in this order::

    server.py      admits, limits and closes WebSockets
    connection.py  one WebSocket
    live_carts.py  sends carts with names and prices
"""
