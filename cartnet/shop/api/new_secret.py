"""Generates the secret that a call returns, such as an API token."""

import hmac
from collections.abc import Callable

import msgspec

from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.sessions.tokens import TOKEN_BYTES


def new_secret(context: RequestContext, token_bytes: Callable[[int], bytes]) -> bytes:
    """Generate a secret. A retry with an idempotency key gets the same one."""
    request = context.request
    if request.key is None:
        return token_bytes(TOKEN_BYTES)
    message = msgspec.json.encode((request.key, context.args))
    return hmac.digest(str(request.session).encode(), message, "sha256")
