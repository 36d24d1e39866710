"""Makes common calls with etcd3gw, which uses the JSON API, and prints one line per observation."""

import os
import sys

import etcd3gw

host, port = sys.argv[1].split(':')
client = etcd3gw.client(host=host, port=int(port), api_path=None, timeout=10)


def tell(name, step):
    try:
        print(f'{name}: {step()}')
    except Exception as error:
        print(f'{name}: {type(error).__name__}')


def take(count, events):
    """Each message must arrive separately, because the client reads only one per chunk."""
    return [event['kv']['value'].decode() for _, event in zip(range(count), events)]


client.put('a', '1')
tell('get', lambda: client.get('a'))
tell('get with more', lambda: sorted(client.get('a', metadata=True)[0][1]))
tell('create', lambda: [client.create(name, '1') for name in ['b', 'b']])
tell('replace', lambda: [client.replace('b', '1', '2') for _ in range(2)])
tell('delete', lambda: [client.delete('b') for _ in range(2)])
tell('put without a key', lambda: client.put('', 'x'))

events, cancel = client.watch_prefix('w/')
for i in range(30):
    client.put(f'w/{i}', str(i))
tell('watch', lambda: take(30, events)[-1])
cancel()
past, cancel = client.watch_prefix('w/', start_revision=2)
tell('watch the past', lambda: take(30, past)[-1])
cancel()

lease = client.lease(ttl=60)
client.put('leased', 'x', lease)
tell('lease', lambda: [lease.keys(), lease.refresh(), lease.revoke(), client.get('leased')])
tell('revoke again', lease.revoke)

one, two = client.lock('lock', ttl=60), client.lock('lock', ttl=60)
tell('lock', lambda: [one.acquire(), two.acquire(), one.release(), two.acquire()])
sys.stdout.flush()
os._exit(0)  # its watch threads may still be running
