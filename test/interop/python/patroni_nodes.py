"""Runs two Patroni nodes with Patroni's own etcd 3 client, and prints the result of each step.

It waits for a line on standard input, which says that the cluster has lost its leader.
"""

import sys

from patroni.dcs import get_dcs


def node(name):
    return get_dcs({
        'scope': 'demo', 'namespace': '/service/', 'name': name,
        'ttl': 60, 'loop_wait': 10, 'retry_timeout': 10,
        'etcd3': {'hosts': sys.argv[1].split(',')},
    })


def say(*words):
    print(*words, flush=True)


def leader(dcs):
    cluster = dcs.get_cluster()
    return cluster.leader.name if cluster.leader else 'nobody'


one, two = node('one'), node('two')
say('initialised:', bool(one.initialize(sysid='7')), bool(two.initialize(sysid='8')))
for dcs in (one, two):
    dcs.touch_member({'state': 'running'})
say('took the lock:', bool(one.attempt_to_acquire_leader()), bool(two.attempt_to_acquire_leader()))
two.watch(None, 60)
say('members:', *sorted(member.name for member in two.get_cluster().members))
say('leads:', leader(two))

say('waits')
sys.stdin.readline()
while not one.update_leader(one.get_cluster(), 5):
    pass
say('leads still:', leader(one))

one.delete_leader(one.get_cluster().leader)
while leader(two) != 'nobody':
    two.watch(None, 60)
say('took over:', bool(two.attempt_to_acquire_leader()), leader(two))
two.delete_cluster()
