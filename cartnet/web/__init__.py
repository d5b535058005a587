"""The console: HTTP, WebSockets and pages for customers and staff.

Read in this order::

    console.py         assembles the console of one process
    definitions.py     the calls that only a console has
    dispatcher.py      handles calls from both HTTP and WebSockets
    cluster_rights.py  checks who may operate the cluster
    site/              the HTTP server and the JSON API
    http/              HTTP connections, requests and responses
    websocket/         the WebSocket interface
    pages/             serves the pages
    manual/            serves the manual
    feeds/             the product feed for Google
    files/             uploads and downloads
    woocommerce/       WooCommerce's REST API, for connected apps
    report.py          the state of the cluster at one moment
    monitoring/        health checks, metrics and the cluster page's data
"""
