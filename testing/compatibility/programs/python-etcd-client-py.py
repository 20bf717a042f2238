# Lablup's binding of the Rust client. It expects an event in each response of a watch, and does not resume a watch.
# needs: etcd-client-py==0.5.1
import asyncio
import os

from etcd_client import Client, ClientError, CondVar

ENDPOINTS = os.environ["ETCDCTL_ENDPOINTS"].split(",")


async def watch(client):
    """Returns a watch that the member has created, and a future of its first event."""
    created = CondVar()
    events = aiter(client.watch_prefix(b"w/", ready_event=created))
    first = asyncio.ensure_future(anext(events))
    await created.wait()
    return events, first


async def main():
    async with Client(ENDPOINTS).connect() as client:
        await client.put(b"a/1", b"one")
        assert bytes(await client.get(b"a/1")) == b"one"
        print("passed: KV")

        events, first = await watch(client)
        input("compact\n")
        await client.put(b"w/1", b"compacted")
        assert bytes((await first).value) == b"compacted"
        print("passed: watch outlives a compaction")

        input("compact\n")
        input("stop\n")
        try:
            event = await anext(events, None)
        except ClientError:
            print("passed: and reports a stop")
        else:
            raise AssertionError(f"the watch returned {event} instead of an error")

    input("restart\n")
    async with Client(ENDPOINTS).connect() as client:
        _, first = await watch(client)
        await client.put(b"w/1", b"restarted")
        assert bytes((await first).value) == b"restarted"
        print("passed: a new watch after the restart")


if "ETCDCTL_CACERT" in os.environ:
    print("skipped: it has no TLS options")
else:
    asyncio.run(asyncio.wait_for(main(), 300))
