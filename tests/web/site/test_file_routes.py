"""The upload and download routes demand the rights that the manual gives for them."""

import re

import pytest

from cartnet.shop.sessions.users import RIGHTS
from cartnet.web.site.file_routes import FILE_ROUTES
from tests.shop.pictures.replicas import PictureGroup
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard


@pytest.fixture
def console(tmp_path):
    library = PictureGroup(tmp_path / "pictures").library
    harness = ConsoleHarness(asset_folder(tmp_path), pictures=library)
    yield harness
    harness.stop()
    library.stop()


@pytest.mark.parametrize("route", FILE_ROUTES, ids=lambda route: route.name)
def test_documented_rights_are_necessary_and_sufficient(console, route):
    def status_with(rights):
        args = {"name": "-".join(right[:3] for right in rights), "rights": [*rights]}
        operator = f"Bearer {console.operator()}"
        token = console.api("POST", "/tokens", args, Authorization=operator).json
        body = b"an unusable file" if route.content_types else None
        return console.request(
            route.method.upper(),
            route.path,
            body,
            Authorization=f"Bearer {token['token']}",
        ).status

    further = re.findall(r"also needs the right `(\w+)`", route.description)
    alternatives = re.findall(r"right `(\w+)` is enough too", route.description)
    for missing in (route.right, *further):
        assert status_with({*RIGHTS} - {missing, *alternatives}) == 403
    accepted = {400, 415} if route.content_types else {200}
    if "not_found" in route.errors:
        accepted.add(404)
    for right in (route.right, *alternatives):
        assert status_with([right, *further]) in accepted
