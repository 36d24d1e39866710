"""Works as a user with limited permissions, using aetcd. Arguments: host and port."""

import asyncio
import sys

import aetcd


async def main(host: str, port: int) -> None:
    async with aetcd.Client(host=host, port=port, username="ann", password="ann's") as ann:
        await ann.put(b"config/color", b"red")
        try:
            await ann.put(b"other", b"red")
        except aetcd.ClientError as error:
            print("ann elsewhere:", type(error).__name__)
        print("ann:", (await ann.get(b"config/color")).value.decode(), flush=True)
        sys.stdin.readline()  # her token is invalidated in the meantime
        try:
            await ann.get(b"config/color")
        except aetcd.exceptions.UnauthenticatedError:
            print("ann's token has ended")
            await ann.close()  # the next call reconnects and logs in
        print("ann again:", (await ann.get(b"config/color")).value.decode())
    try:
        async with aetcd.Client(host=host, port=port, username="ann", password="a guess") as eve:
            await eve.get(b"config/color")
    except aetcd.ClientError as error:
        print("a guess:", type(error).__name__)


asyncio.run(main(sys.argv[1], int(sys.argv[2])))
