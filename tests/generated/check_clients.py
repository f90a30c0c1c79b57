"""The generated clients are whole, and read real answers. `make test-generated` runs this file."""

import json
import re
from contextlib import closing
from datetime import datetime
from urllib.parse import urlencode
from uuid import uuid4

import pytest
from building import BUILT, CLASS_PATH, DOCUMENTS, JAVA_OPTIONS
from helpers.clients.http_calls import Api
from helpers.real.drawings import landscape
from helpers.real.webhook_application import Application
from stage import Program, cluster_for

FOR_EACH_3_1_FILE = "OpenAPI 3.1 support is still in beta"
"""No document of version 3.1 can avoid this warning."""
OF_DART = {"Show (reserved word) cannot be used as model name"}
"""WuKongIM has named a parameter of /varz `show`. The generator makes no model of it."""
OF_TUS = "The media-type 'application/offset+octet-stream' for operation"
"""tus prescribes this type. Dart's generator warns of it, but its client sends the plain bytes."""
MODELS = {
    "java": ("src/main/java/**/models/*.java", r"@SerializedName\(|public enum "),
    "kotlin": ("src/main/kotlin/**/models/*.kt", r"@Json\(name"),
    "swift6": (
        "Sources/*/Models/*.swift",
        r"\n    public var \w+: .*[^{]\n|\npublic enum .*: String",
    ),
    "dart": ("lib/model/*.dart", r"json\[r'|\nenum |static const values"),
    "go": ("model_*.go", r'`json:"|\nconst \('),
}
"""The files of each language's models, and what shows a field or a value there."""
MAIN_CALLS = {
    "/login", "/conversation/overview", "/channel/open", "/channel/messagesync", "/message/send",
    "/message/react", "/message/update", "/message/recall", "/file/upload", "/group/info",
}  # fmt: skip
"""The server must accept these calls. Some others need more than `Scene` has, such as a stream."""


@pytest.mark.parametrize("name", DOCUMENTS)
@pytest.mark.parametrize("language", MODELS)
def test_the_generator_warns_only_of_its_own_support_for_3_1(language, name):
    log = (BUILT / f"{language}-{name}.log").read_text()
    warnings = re.findall(r"\] (?:WARN|ERROR) .*? - (.*)", log)
    warnings = [one for one in warnings if not (language == "dart" and one.startswith(OF_TUS))]
    expected = {FOR_EACH_3_1_FILE} | (OF_DART if (language, name) == ("dart", "backend") else set())
    assert {warning.partition(". ")[0] for warning in warnings} == expected


@pytest.mark.parametrize("name", DOCUMENTS)
@pytest.mark.parametrize("language", MODELS)
def test_no_model_is_empty(language, name):
    pattern, field = MODELS[language]
    files = set((BUILT / f"{language}-{name}").glob(pattern))
    assert len(files) > 100
    empty = {file.stem for file in files if not re.search(field, file.read_text())}
    assert empty <= {"AbstractOpenApiSchema"}  # Java's base class is no model.


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    application = Application().start()
    with closing(cluster_for(tmp_path_factory.mktemp("cluster"), application)) as cluster:
        yield cluster.up()
    application.stop()


@pytest.fixture(scope="module")
def caller(cluster):
    with closing(Program("java", *JAVA_OPTIONS, "-cp", CLASS_PATH, "Caller", cluster.http)) as one:
        yield one


@pytest.mark.parametrize("name", DOCUMENTS)
@pytest.mark.parametrize("package", ["zmqim.java", "zmqim"], ids=["java", "kotlin"])
def test_a_client_makes_each_call_and_keeps_each_value(cluster, caller, tmp_path, package, name):
    document = json.loads((BUILT / f"{name}.json").read_text())
    picture = tmp_path / "cat.jpg"
    picture.write_bytes(landscape(120, 60))
    faults, refused = {}, {}
    for path, methods in document["paths"].items():
        if "/file/uploads" in path:  # A client of tus makes these requests.
            continue
        for call in methods.values():
            scene = Scene(cluster, picture)
            result = caller.ask(
                package=f"{package}.{name}",
                api=f"{call['tags'][0].capitalize()}Api",
                method=call["operationId"],
                token=scene.access_token if name == "me" else cluster.api_key,
                arguments=scene.arguments_of(call, document),
            )
            if result.get("status", 200) != 200:
                refused[path.removeprefix("/me")] = json.loads(result["answer"])["code"]
            elif "error" in result:
                faults[path] = result["error"]
            elif "application/json" in call["responses"]["200"]["content"]:
                faults[path] = list(lost_values(json.loads(result["answer"]), result["read"]))
            elif not result["read"]:
                faults[path] = "the file or text is empty"
    assert {path: fault for path, fault in faults.items() if fault} == {}
    assert not MAIN_CALLS & refused.keys(), refused
    assert len(refused) < len(document["paths"]) / 6, refused


def lost_values(given, read, place=""):
    """Yield the places at which a client has lost or changed a value of the answer."""
    if isinstance(given, dict) and isinstance(read, dict):
        for key, value in given.items():
            yield from lost_values(value, read.get(key), f"{place}.{key}")
    elif isinstance(given, list) and isinstance(read, list) and len(given) == len(read):
        for pair in zip(given, read, strict=True):
            yield from lost_values(*pair, f"{place}[]")
    elif isinstance(read, str) and re.fullmatch(r"[\d-]{10}T[\d:.]+Z", read):
        # A client writes a time without its last zeros.
        if datetime.fromisoformat(given) != datetime.fromisoformat(read):
            yield f"{place}: {given!r} became {read!r}"
    elif given != read:
        yield f"{place}: {given!r} became {read!r}"


class Scene:
    """A new group with the things that the documents' examples name, so that a call finds them."""

    def __init__(self, cluster, picture):
        self.picture = picture
        self.prefix = f"{uuid4().hex[:8]}-"
        alice, bob, team = (self.prefix + name for name in ("alice", "bob", "team"))
        backend = Api(cluster.http, cluster.api_key)
        group = {"channel_id": team, "channel_type": 2}
        for name in ("alice", "bob", "carol", "eve"):
            backend.done("/user/token", uid=self.prefix + name, token="her token", device_flag=0)
        backend.done("/channel", **group, subscribers=[alice, bob])
        backend.done("/group/set_role", **group, uids=[alice], role="owner")
        query = urlencode({**group, "from_uid": alice, "client_msg_no": "n-1"})
        _, file = backend.call("POST", f"/file/upload?{query}", raw=picture.read_bytes())
        sent = backend.sent(
            alice, team, '{"type": 1, "content": "hi"}', channel_type=2, client_msg_no="n-1"
        )
        message = {**group, "message_id": sent["message_idstr"]}
        backend.sent(bob, team, '{"type": 1, "content": "yes", "thread": 1}', channel_type=2)
        backend.done("/message/react", **message, login_uid=bob, emoji="👍")
        link = backend.done("/group/link_create", channel_id=team)
        report = backend.done("/report/create", **message, login_uid=bob, reason="spam")
        self.access_token = backend.done("/me/login", uid=alice, token="her token")["access_token"]
        self.values = {
            "message_id": sent["message_idstr"],
            "file_id": file["file_id"],
            "file_ids": [file["file_id"]],
            "code": link["code"],
            "link_id": link["link_id"],
            "report_id": report["report_id"],
        }

    def arguments_of(self, call, document):
        """Return the arguments of a call's example. A client has the required ones first."""
        found = [
            (one.get("required", False), self.values.get(one["name"], one.get("example")))
            for one in call.get("parameters", ())
        ]
        if body := call.get("requestBody"):
            found.append((body.get("required", False), self._body(body["content"], document)))
        found.sort(key=lambda one: not one[0])
        return json.loads(json.dumps([value for _, value in found]).replace("demo-", self.prefix))

    def _body(self, content, document):
        if "multipart/form-data" in content:
            return str(self.picture)
        example = content["application/json"]["schema"]["examples"][0]
        if isinstance(example, list):
            return example
        return {key: self.values.get(key, value) for key, value in example.items()}
