"""The console: HTTP, WebSockets and pages for shoppers and the operator.

Read in this order::

    service.py    the console of one process, put together
    calls.py      every call that it answers, whoever asks by whichever protocol
    definitions.py  those that it alone answers
    operators.py  who is the operator
    socket.py     one WebSocket: the messages of the replica ports as text frames
    sockets.py    all of them: who may come in, and how they end
    site.py       what its port serves: HTTP and WebSockets, and how that ends
    channel.py    one HTTP connection: requests, bounds, headers on every answer
    answers.py    what every answer carries
    api.py        Klein's routes: the API's, the pages', the monitors'
    monitors.py   whether it lives, is ready, and how it fares
    routes.py     the API's routes, out of the calls' definitions
    file_routes.py  those of them that take or give files
    openapi.py    what describes them to programs
    requests.py   an HTTP request -> a call
    sheet.py      orders of some days as a file for spreadsheets
    cells.py      what stands in it
    catalogue_file.py  a shop's own file becomes the catalogue, and comes back
    catalogue_reading.py  reads it; a workbook in a child process with limits
    pictures.py   items' pictures, uploaded and served
    retrying.py   the calls of an import or a download, across elections
    uploads.py    how large files may be that come in, and how many at once
    errors.py     errors as HTTP has them
    proxies.py    who asks behind a proxy, and how
    pages.py      the pages and what belongs to them, in memory
    item_page.py  an item's, which has a title before any script runs
    metrics.py    what Prometheus collects
    browser.py    what a browser sends along by itself: origin and cookie
    carts.py      live carts: a shard's, with names and prices
    observer.py   watches the cluster, and tells those who watch it here
    groups.py     what the replicas of a group say, put together
    upkeep.py     the backups and certificates of all processes, merged
    timeline.py   what has happened to the cluster
    history.py    what charts and timeline have shown, kept in files
    light.py      whether stock is conserved
    report.py     the cluster at one moment, as the operator's page gets it
    load.py       what this console has to do
"""
