"""Every page and mail, with this release's templates and with the previous one's.

An owner may have edited the templates, and kept them during an upgrade. The tests fail
if their samples miss a place where cartnet creates a page or a mail, or a branch of a
template. So each new feature is also rendered with the previous release's templates.
"""
