"""The texts and layout of the shop's mails.

Read in this order::

    mail_texts.py    the subjects and texts of mails
    mail_preview.py  shows the owner's own text in a mail about a made-up order
    payment_mails.py the owner's mails about disputes, and awaited or failed payments
    delay_mail.py    the notice of a pre-order's new date
    swap_mail.py     the notice of swapped items
    mail_parts.py    the letterheads, links and dates that mails share
    mail_tables.py   the amounts of an order or a refund
    mail_layout.py   lays out a mail as plain text and as HTML
    web_addresses.py finds the addresses that become links in the owner's texts
    mail_template.py loads the template of the HTML
    mail_logo.py     prepares the shop's logo for mails
    mail_pictures.py links an order's lines to the products' pictures
    document_mail.py the mail with an invoice or a credit note
    notice_mail.py   the owner's mails about changed access, payments and restores
    reset_mail.py    mails password reset links
"""
