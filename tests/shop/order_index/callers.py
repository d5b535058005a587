"""Customers whose names can be typed in several ways, for both engines' searches."""

from cartnet.base.contact import Contact

CALLERS = [
    Contact("Anna Müller", "a@x.org", "Mühlenstraße 5\n10115 Berlin"),
    Contact("Anna Mueller", "b@x.org", "Weg 7\n50667 Koeln"),
    Contact("John Muller", "c@x.org", "Hof 12\n34567 Köln", "030 56 99 01"),
    Contact("Jörg Bäuerle", "jorg@x.org", "ÜBERLINGEN", "030 12 34 56"),
    Contact("René Öztürk-Michaelis", "d@x.org", "100% Baumwolle"),
    Contact("Eva Kru\N{COMBINING DIAERESIS}ger", "kruger@x.org", "BÄRENGASSE 2"),
]

FOUND = {
    "Müller Anna": [0, 1],
    "Müller, Anna": [0, 1],
    "anna  BERLIN müll": [0],
    "Anna Hamburg": [],
    "Mueller": [0, 1],
    "Müller": [0, 1, 2],
    "Mu\N{COMBINING DIAERESIS}ller": [0, 1, 2],
    "Muller": [0, 2],
    "Muehlenstrasse": [0],
    "Köln": [1, 2],
    "koeln anna": [1],
    "Baeuerle Joerg": [3],
    "ueberlingen": [3],
    "Oeztuerk-Michaelis Rene": [4],
    "Krueger": [5],
    "Krüger": [5],
    "Baerengasse": [5],
    "Bäuerle": [3],
    "Mae": [],
    "Joe": [3],
    "Joehn": [],
    "5 Mühlenstraße Müller Anna 10115 Berlin": [0],
    "5 Mühlenstraße Müller Anna 10115 Hamburg": [],
    "030 12 34 56": [3],
    "baumwolle 100%": [4],
    "anna m_ller": [],
    "anna mue%er": [],
    ",": [],
}
"""The positions in ``CALLERS`` of the contacts that each text finds."""
