"""A real cluster with the settings that applications of WuKongIM need."""

import asyncio
import json
import re
from contextlib import closing
from http.client import HTTPConnection

import pytest
from helpers.clients.http_calls import Api
from helpers.clients.http_examples import PATHS_OF_0_4
from helpers.clients.raw_client import RawClient, token_for
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim
from helpers.real.wukongim_application import WukongimApplication

from zmqim.chat.codes import Reason
from zmqim.http_api.routes import ROUTES
from zmqim.wkproto.packets import Disconnect

pytestmark = [pytest.mark.slow, pytest.mark.compiled]

ORIGIN = "https://app.example"
OUR_CALLS = (
    "/cluster/",
    "/bench/",
    "/webhook/",
    "/user/erase",
    "/message/delete",
    "/channel/clear",
    "/channel/pins",
    "/message/pin",
    "/message/react",
    "/message/recall",
    "/message/receipts",
    "/user/profile",
    "/user/block",
    "/user/avatar",
    "/file/",
    "/group/",
    "/notifications/",
    "/channel/members",
    "/conversation/overview",
    "/conversations/settings",
)
ROUTE = {"tcp_addr": "tcp://a:1", "ws_addr": "wss://a/ws", "wss_addr": "wss://b"}


@pytest.fixture(scope="module")
def application():
    with closing(WukongimApplication()) as found:
        yield found


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, application):
    """WuKongIM's calls are open at the first gateway, and need the key "k" at the second."""
    folder = tmp_path_factory.mktemp("open")
    (folder / "manager").write_text("k\n")
    text = topology_text(2, extra="partitions = 2\ncheck_tokens = false")
    keys = [
        f'wukongim_key = false, cors_origins = ["{ORIGIN}:443/"]',
        f'wukongim_key_file = "{folder}/manager"',
    ]
    text = re.sub(r'"http://[^"]*"', lambda url: f"{{ url = {url[0]}, {keys.pop(0)} }}", text)
    http = f"127.0.0.1:{application.http_port}"
    route = "".join(f'{key} = "{value}", ' for key, value in ROUTE.items())
    text = text.replace(
        "listeners = [",
        f'route = {{ {route}intranet_tcp_addr = "inside:2" }}\nlisteners = ['
        f'{{ url = "webhook://127.0.0.1:{application.grpc_port}", name = "a", grpc = true }}, '
        f'{{ url = "webhook://u:p%40@{http}/im?app=a%26b", name = "b", signed = false, '
        'events = ["msg.notify"] }, ',
    )
    text += f'\n[datasource]\nurl = "http://{http}/source"\n'
    with closing(RunningCluster(folder, text)) as running:
        yield running.up()


def test_only_wukongims_calls_are_open_or_take_its_key(cluster):
    first, second = (gateway["http"] for gateway in cluster.gateways)
    for route in ROUTES:
        if route.path in ("/health", "/healthz", "/readyz"):
            continue
        is_ours = route.path.startswith(OUR_CALLS) or route.path not in PATHS_OF_0_4
        for api, is_refused in (
            (Api(first, headers={}), is_ours),
            (Api(second, "k"), is_ours),
            (Api(second, "kk"), True),
            (Api(second, headers={}), True),
        ):
            status, _ = api.call(route.method, route.path)
            assert (status == 401) == is_refused, route.path
    for path in ("/cluster/status", "/route"):
        assert Api(second, cluster.api_key).call("GET", path)[0] == 200


def test_the_start_warns(cluster):
    for words in ("check_tokens = false", "wukongim_key = false", "is not signed"):
        assert words in " ".join(cluster.output().split())


def test_apply_warns_only_of_a_new_open_setting(cluster, tmp_path):
    changed = tmp_path / "changed.toml"
    changed.write_text(cluster.topology.read_text().replace(f"{ORIGIN}:443/", "*"))
    done = zmqim("apply", str(changed), "--dry-run", "--json", "--data", str(cluster.data))
    (warning,) = json.loads(done.stdout)["warnings"]
    assert "cors_origins" in warning


def test_route_gives_the_addresses_as_they_are(cluster):
    api = Api(cluster.http)
    assert api.call("GET", "/route")[1].items() >= ROUTE.items()
    assert api.call("POST", "/route/batch", ["ada"])[1][0].items() >= ROUTE.items()
    assert api.call("GET", "/route?intranet=1")[1]["tcp_addr"] == "inside:2"


def test_only_pages_of_named_origins_may_read_answers(cluster):
    def ask(method, path, origin):
        headers = {
            "Origin": origin,
            "Access-Control-Request-Method": "GET",
            "Access-Control-Request-Headers": "token",
        }
        with closing(HTTPConnection(cluster.http.removeprefix("http://"), timeout=20)) as http:
            http.request(method, path, headers=headers)
            with http.getresponse() as answer:
                names = ("Access-Control-Allow-Origin", "Access-Control-Allow-Headers")
                return answer.status, *map(answer.getheader, names)

    assert ask("OPTIONS", "/cluster/status", ORIGIN) == (204, ORIGIN, "token")
    assert ask("GET", "/cluster/status", ORIGIN) == (401, ORIGIN, None)
    assert ask("GET", "/route", ORIGIN) == (200, ORIGIN, None)
    assert ask("GET", "/route", f"{ORIGIN}.org") == (200, None, None)
    assert ask("OPTIONS", "/route", f"{ORIGIN}.org") == (204, None, None)


def test_any_token_logs_in_but_a_ban_holds(cluster):
    api = Api(cluster.http)
    token_for(api, "known", level=1)
    for uid in ("known", "unknown"):
        with RawClient(cluster.tcp_address) as one, RawClient(cluster.tcp_address) as other:
            assert one.connect(uid, "").reason == Reason.SUCCESS
            assert other.connect(uid, "wrong").reason == Reason.SUCCESS
            assert one.send("bob", b"still here").reason == Reason.SUCCESS
            api.done("/channel/info", channel_id=uid, channel_type=1, ban=1)
            assert one.expect(Disconnect).reason == Reason.BANNED
        with RawClient(cluster.tcp_address) as again:
            assert again.connect(uid, "").reason == Reason.BANNED


def test_an_application_that_starts_later_gets_its_events_and_names_system_uids(
    cluster, application
):
    api = Api(cluster.http)
    api.done("/channel", channel_id="g", channel_type=2, subscribers=["ada", "bob"])
    wait_for(lambda: "followed" not in str(cluster.status()["problems"]), 40, "webhooks follow")
    assert "the datasource at" in str(cluster.status()["problems"])
    assert api.call("GET", "/health")[0] == 200
    api.sent("ada", "g", "hello", channel_type=2, client_msg_no="early")
    application.http_answer = 200, b'["robot"]'

    def wait_for_all():
        wait_for(lambda: robot.send("g", b"x", 2).reason == Reason.SUCCESS, 40, "a system uid")
        wait_for(lambda: str(application.calls).count("early") >= 2, 40, "the events over gRPC")
        wait_for(lambda: "early" in str(application.posts), 40, "the event over HTTP")

    async def serve():
        async with application:
            await asyncio.to_thread(wait_for_all)
            await asyncio.to_thread(cluster.down)

    with RawClient(cluster.tcp_address) as robot:
        robot.connect("robot", "")
        assert robot.send("g", b"x", 2).reason != Reason.SUCCESS
        asyncio.run(serve())
    cluster.up()
    assert {event for event, _ in application.calls} >= {"msg.notify", "msg.offline"}
    posts = [request for request, _ in application.posts if request.path != "/source"]
    assert {request.raw_path for request in posts} == {"/im?app=a%26b&event=msg.notify"}
    assert posts[0].headers["Authorization"] == "Basic dTpwQA=="
    assert "X-Zmqim-Signature" not in posts[0].headers
