"""Records what an app of `zmqim bench apps` sends, in the steps of trace.mjs."""

import asyncio

import aiohttp
import msgspec

from zmqim.bench.apps.app import CHECK_SECONDS, PING_SECONDS, App
from zmqim.bench.clients import GROUP, PERSON


def shape_of(value):
    """Return what a call costs: its names, flags, limits and lengths, and which values are set."""
    if isinstance(value, list | tuple):
        return [shape_of(one) for one in value]
    if not isinstance(value, dict):
        return bool(value)
    kept = ("type", "limit", "channel_type", "channelType")
    return {
        name: one if name in kept else name == "payload" or shape_of(one)
        for name, one in value.items()
    }


def shapes_of(steps):
    """Return the shapes of each step's calls and frames, in one order."""
    return {
        step: sorted(
            msgspec.json.encode([name, shape_of(one)], order="sorted") for name, one in sent
        )
        for step, sent in steps.items()
    }


async def steps_of_the_benchmark(address, uid, token, receive):
    """Return the calls and frames of each step. `receive` lets `friend` write to the user."""
    steps, pushed = {}, asyncio.Event()

    async def step(name, action):
        app.trace = steps[name] = []
        await action

    async def get_message():
        await asyncio.to_thread(receive)
        await pushed.wait()

    headers = {"content-type": "application/json"}
    async with aiohttp.ClientSession(headers=headers) as http, asyncio.timeout(90):
        app, group = App(http, address, uid, lambda *_: bool(pushed.set())), (GROUP, "traced")
        await step("start", app.start(token))
        await step(f"every {PING_SECONDS} s", app.ping())
        await step(f"every {CHECK_SECONDS} s", app.check())
        await step("receive", get_message())
        await step("open", app.open((PERSON, "friend")))
        await step("open a group", app.open(group))
        await step("send", app.send(group, "number", b'{"type":1,"content":"hello"}'))
        await step("react", app.react(group))
        await app.close()
    return steps
