"""The manual, which every console serves from the Markdown files in ``docs/``.

Read in this order::

    markdown.py    turns one page into HTML, and into plain text for the search
    contents.py    finds the pages, and puts them in reading order
    vocabulary.py  reduces text to the terms that the search compares
    spelling.py    corrects the mistyped words of a search
    search.py      searches the pages' sections
    site.py        builds the manual's web pages
    handlers.py    serves them
"""
