"""A preflight from an origin that the listener lacks names the setting."""

import pytest
from helpers.clients.me_rig import MeRig

from zmqim.http_api.serving.cors import WithCors

ASKED = {"origin": "https://new.example", "access-control-request-method": "POST"}


@pytest.mark.parametrize("origins", [[], ["https://app.example"]])
@pytest.mark.parametrize(("path", "status"), [("/me/login", 403), ("/route", 204)])
def test_the_answer_names_cors_origins(origins, path, status):
    with MeRig() as rig:
        rig.app = WithCors(rig.app, origins)
        answer = rig.client.request("OPTIONS", path, headers=ASKED)
    assert answer.status_code == status
    assert "cors_origins" in answer.headers["x-zmqim-hint"]
    assert ("cors_origins" in answer.text) == (status == 403)
    assert "access-control-allow-origin" not in answer.headers
