"""The Python program of full-speed.slow.test.ts, which describes its arguments and its work."""

import os
import queue
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

# The library's generated code is older than today's protobuf.
os.environ["PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION"] = "python"
import etcd3


def fail(hook):
    traceback.print_exception(hook.exc_value)
    os._exit(1)


def repeat(callers, ms, call):
    """Makes calls from all callers for the duration, and returns how many it made."""
    end = time.monotonic() + ms / 1000

    def run(caller):
        calls = 0
        while calls == 0 or time.monotonic() < end:
            call(f"load/{caller}")
            calls += 1
        return calls

    with ThreadPoolExecutor(callers) as pool:
        return sum(pool.map(run, range(callers)))


def kept_lease():
    lease = client.lease(30)

    def keep():
        while True:
            assert lease.refresh()[0].TTL > 0, "the lease has expired"
            time.sleep(10)

    threading.Thread(target=keep, daemon=True).start()
    return lease


def lock():
    """Calls the lock service on the library's channel: its own locks poll."""
    request = etcd3.etcdrpc.LeaseRevokeRequest(ID=kept_lease().id).SerializeToString()
    # A LockRequest has the name in field 1 and the lease in field 2.
    return client.channel.unary_unary("/v3lockpb.Lock/Lock").future(b"\x0a\x04lock\x10" + request[1:])


def get(key):
    assert client.get(key)[0] == value, "a get returned another value"


threading.excepthook = fail
url, ca_file, *phases = sys.argv[1:]
client = etcd3.client(
    "127.0.0.1",
    int(url.rsplit(":", 1)[1]),
    ca_cert=ca_file if url.startswith("https:") else None,
    grpc_options=[("grpc.max_receive_message_length", -1)],
)
lock().result()
locked = lock()
responses = queue.Queue()
client.add_watch_prefix_callback("load/", responses.put)

for phase in phases:
    callers, size, ms = map(int, phase.split(","))
    value = b"v" * size
    puts = repeat(callers, ms, lambda key: client.put(key, value))
    events = 0
    while events < puts:
        response = responses.get()
        if isinstance(response, Exception):
            raise response
        events += len(response.events)
    gets = repeat(callers, ms, get)
    client.compact(response.header.revision)
    print(f"{phase}: {puts} puts, {events} events, {gets} gets")

assert not locked.done(), "the wait for the lock ended early"
client.delete(next(client.get_prefix("lock/", sort_order="ascend", sort_target="create"))[1].key)
locked.result()
print("locked")
