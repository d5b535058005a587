"""The names of well-known sites, each of which refers visitors from several hosts.

In the tables, ``*.example.com`` stands for that domain and all its subdomains, and
``example.*`` for its national domains, such as ``example.de`` and ``example.co.uk``.
Android's apps send their package, such as ``com.pinterest``, in place of a host. A word
without a dot, such as ``ig``, is a site's common name in the tag ``utm_source``.
"""

import re
from typing import Final

_SEARCH_ENGINES: Final = {
    "baidu": "baidu.com m.baidu.com",
    "bing": "*.bing.com",
    "brave": "search.brave.com",
    "duckduckgo": "*.duckduckgo.com",
    "ecosia": "*.ecosia.org",
    "google": "google.* images.google.* lens.google.* shopping.google.* "
    "com.google.android.googlequicksearchbox",
    "kagi": "kagi.com",
    "naver": "*.search.naver.com",
    "qwant": "*.qwant.com",
    "seznam": "search.seznam.cz",
    "startpage": "*.startpage.com",
    "yahoo": "yahoo.* *.search.yahoo.*",
    "yandex": "yandex.* m.yandex.* images.yandex.* ya.ru",
}

_OTHER_SITES: Final = {
    # Social networks and messengers.
    "bluesky": "*.bsky.app",
    "facebook": "*.facebook.com fb.me *.messenger.com com.facebook.katana fb",
    "instagram": "*.instagram.com com.instagram.android ig",
    "linkedin": "*.linkedin.com lnkd.in com.linkedin.android",
    "pinterest": "*.pinterest.* pin.it com.pinterest",
    "reddit": "*.reddit.com com.reddit.frontpage",
    "snapchat": "*.snapchat.com com.snapchat.android",
    "telegram": "*.telegram.org t.me org.telegram.messenger org.telegram.messenger.web",
    "threads": "*.threads.com *.threads.net com.instagram.barcelona",
    "tiktok": "*.tiktok.com",
    "vk": "*.vk.com *.vk.ru",
    "whatsapp": "*.whatsapp.com com.whatsapp",
    "x": "*.x.com *.twitter.com t.co com.twitter.android twitter",
    "youtube": "*.youtube.com youtu.be com.google.android.youtube",
    # Assistants.
    "chatgpt": "chatgpt.com chat.openai.com openai",
    "claude": "claude.ai",
    "copilot": "copilot.microsoft.com copilot.com",
    "gemini": "gemini.google.com",
    "perplexity": "*.perplexity.ai",
    # Webmail.
    "gmail": "mail.google.com com.google.android.gm",
    "outlook": "outlook.live.com outlook.office.com outlook.office365.com "
    "com.microsoft.office.outlook",
    "yahoo mail": "*.mail.yahoo.* com.yahoo.mobile.client.android.mail",
}

SEARCH_ENGINES: Final = frozenset(_SEARCH_ENGINES)
SITE_NAMES: Final = SEARCH_ENGINES | frozenset(_OTHER_SITES)

_NAMES: Final = {
    pattern: name
    for name, patterns in (_SEARCH_ENGINES | _OTHER_SITES).items()
    for pattern in patterns.split()
}

_NATIONAL_ENDING: Final = re.compile(r"\.(?:com|(?:com?\.)?[a-z]{2})\Z")


def site_name(host: str) -> str:
    """Return the name of a well-known site, or else the host without ``www.``.

    :param host: in lower case, and without a port.
    """
    host = host.removeprefix("www.")
    for form in (host, _NATIONAL_ENDING.sub(".*", host)):
        if form in _NAMES:
            return _NAMES[form]
        domain = form
        while domain:
            if name := _NAMES.get(f"*.{domain}"):
                return name
            domain = domain.partition(".")[2]
    return host
