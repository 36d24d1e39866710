import { expect, test } from 'vitest'
import { firstRecords, namesToTry } from '../../../src/server/bootstrap/search-domains.ts'

const POD =
  'search ns.svc.local svc.local # of the pod\r\nnameserver 10.0.0.10\r\noptions edns0 ndots:5\r\n'

test.each([
  [
    '_s._tcp.etcd',
    POD,
    'n1',
    ['_s._tcp.etcd.ns.svc.local', '_s._tcp.etcd.svc.local', '_s._tcp.etcd'],
  ],
  ['_s._tcp.etcd.', POD, 'n1', ['_s._tcp.etcd.']],
  ['_s._tcp.etcd', 'search old\ndomain corp', 'n1.lan', ['_s._tcp.etcd', '_s._tcp.etcd.corp']],
  ['_s._tcp.etcd', '', 'n1.lan', ['_s._tcp.etcd', '_s._tcp.etcd.lan']],
  ['_s._tcp.etcd', 'search .', 'n1.lan', ['_s._tcp.etcd']],
])('%s is tried in the order of resolv.conf %j', (name, resolvConf, host, names) => {
  expect(namesToTry(name, resolvConf, host)).toEqual(names)
})

test('the first name with records wins, and without one every failure is reported', async () => {
  const lookUp = async (name: string) => {
    if (name.startsWith('no')) throw new Error(`ENOTFOUND ${name}`)
    return [{ name, port: 2380, priority: 0, weight: 0 }]
  }
  expect(await firstRecords(['no1', 'a', 'b'], lookUp)).toMatchObject([{ name: 'a' }])
  await expect(firstRecords(['no1', 'no2'], lookUp)).rejects.toThrow('ENOTFOUND no1, ENOTFOUND no2')
})
