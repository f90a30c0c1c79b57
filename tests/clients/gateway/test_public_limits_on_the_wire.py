"""Both clients learn from a real gateway when to try again."""

import asyncio
import json
import re
import subprocess
from contextlib import closing

import pytest
from helpers.clients.http_calls import Api
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for
from helpers.repository import ROOT, TESTS

from zmqim.client import Client, RefusedByServer

pytestmark = [pytest.mark.slow, pytest.mark.needs_node]

TABLES = '[me]\nfeatures = ["groups"]\n[public]\nstrangers_per_day = 2\nadditions_per_day = 2\n'
SCRIPT = """
import { createRequire } from "node:module";
const [client, modules, address] = process.argv.slice(1);
const { Chat } = await import(client);
const WebSocket = createRequire(modules)("ws");
const chat = new Chat({ address, uid: "joe", token: () => "secret", WebSocket });
await chat.ready;
const messages = ["a", "b", "c"].map((uid) => chat.person(uid).send("hi"));
while (messages[2].state === "sending") await new Promise((go) => setTimeout(go, 20));
await chat.createGroup({ name: "One", members: ["a", "b"] });
const refusal = await chat.createGroup({ name: "Two", members: ["c"] }).catch((error) => error);
const errors = [messages[2].problem, refusal];
console.log(JSON.stringify(errors.map((one) => [one.code, one.retryAfter])));
process.exit();
"""


async def third_message(cluster):
    async with Client(cluster.tcp, uid="ann", token="secret") as ann:
        for uid in "ab":
            await ann.send(uid, "hi")
        with pytest.raises(RefusedByServer, match="try again in 12 h") as refusal:
            await ann.send("c", "hi")
    return [refusal.value.code, refusal.value.retry_after]


async def is_refused(cluster, text):
    async with Client(cluster.tcp, uid="ann", token="secret") as ann:
        try:
            await ann.send("a", text)
        except RefusedByServer as refusal:
            return refusal.code == "forbidden_word"
    return False


def test_both_clients_say_when_to_try_again_and_a_new_list_of_words_applies(tmp_path):
    words = tmp_path / "words.txt"
    words.write_text("")
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text()) + TABLES
    text += f'words_file = "{words}"\n'
    with closing(RunningCluster(tmp_path, text)) as cluster:
        api = Api(cluster.up().http, cluster.api_key)
        api.done("/user/token", uid="ann", token="secret", device_flag=0)
        api.done("/user/token", uid="joe", token="secret", device_flag=1)
        client, modules = ROOT / "javascript/src/client/index.js", TESTS / "clients/package.json"
        command = ["node", "--input-type=module", "-e", SCRIPT, client, modules, cluster.http]
        found = json.loads(subprocess.check_output(command, timeout=120))
        found.append(asyncio.run(third_message(cluster)))
        words.write_text("casino\n")
        wait_for(lambda: asyncio.run(is_refused(cluster, "Casino")), 30, "the new words")
    assert [(code, round(seconds / 3_600)) for code, seconds in found] == [
        ("limit_reached", 12)
    ] * 3
