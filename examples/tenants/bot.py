"""The support bot, which all companies share. Its uid is in `shared_uids` of the topology."""

import asyncio
from functools import partial

from app import signed

from zmqim.client import Client, Message

UID = "support-bot"


async def answer(message: Message) -> None:
    if message.is_notice:  # such as "Ada added Bob"
        return
    company = message.from_uid.partition(":")[0]  # Look up only this company's data.
    await message.reply(f"Support for {company} here. You wrote: {message.text}")


async def main() -> None:
    token = partial(signed, UID, "Support")
    async with Client("tcp://127.0.0.1:5100", UID, token, api="http://127.0.0.1:5002") as bot:
        await bot.serve(answer)


asyncio.run(main())
