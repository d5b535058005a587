"""``cartnet copy-pictures``: copies the pictures that items link to into the shop.

Read in this order::

    command.py           runs the command, and reports its progress
    copier.py            finds the links, and copies a few pictures at a time
    downloader.py        downloads a picture, with retries and pauses
    http_get.py          one HTTP request, with limits on size and time
"""
