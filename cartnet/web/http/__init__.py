"""The HTTP server and the JSON API.

Read in this order::

    site.py       the server on the console's port
    channel.py    one HTTP connection and its limits
    app.py        the Klein application with all routes
    request_queue.py  limits how many requests are worked on at once
    routes.py     derives API routes from the calls' definitions
    openapi.py    the OpenAPI document
    requests.py   turns an HTTP request into a call
    responses.py  the headers of every response
    file_cache.py  serves assets and small pictures from memory
    errors.py     turns errors into HTTP responses
    cookies.py    session cookies and origin checks
    origins.py    lets listed sites call the API
    proxies.py    trusted reverse proxies
    connection_info.py  tells ``cartnet doctor`` what gets through a proxy
"""
