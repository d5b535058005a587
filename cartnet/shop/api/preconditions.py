"""The arguments that make a write conditional on what is stored.

A process or group that cannot check a condition refuses it. A condition stores nothing
that the previous release could misread, so using one does not shut that release out.
"""

from typing import Annotated

from cartnet.base import versions
from cartnet.shop.api.annotations import Needs
from cartnet.shop.api.field_types import Flag, Total

ExpectedVersion = Annotated[Total | None, Needs(versions.V15, "expected_version")]
ExpectedRefunds = Annotated[Total | None, Needs(versions.V15, "expected_refunds")]
IfAbsent = Annotated[Flag | None, Needs(versions.V15, "if_absent")]
