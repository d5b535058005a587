"""The API call that creates a link for a trial order."""

from __future__ import annotations

from typing import Final

import msgspec

from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Hash
from cartnet.shop.api.annotations import Trusted
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import SingleLine
from cartnet.shop.closing.machine import CreateTrialLink


class CreateTrialLinkArgs(Arguments, frozen=True):
    digest: Trusted[Hash] | None = None
    by: Trusted[SingleLine] | None = None


class TrialLink(msgspec.Struct, frozen=True):
    """The permission to place one order in a closed shop.

    :ivar trial: The secret, for the argument ``trial`` of ``checkout``.
    :ivar path: The storefront's address that gives a browser the secret.
    """

    trial: str
    path: str


CREATE_TRIAL_LINK: Final = Call(
    "create_trial_link",
    CreateTrialLinkArgs,
    "staff",
    "Create a link with which one order can be placed while the shop is closed. It is"
    " valid for an hour, and replaces any earlier link. The order is a real one",
    TrialLink,
    http="POST /trial-link 201",
    errors=("conflict",),
    right="settings",
    group="inventory",
    command=CreateTrialLink,
)

CALLS: Final = (CREATE_TRIAL_LINK,)
