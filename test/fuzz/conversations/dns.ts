/**
 * DNS conversations: questions of every type, with odd flags and options, by datagram and
 * pipelined.
 */

import { encode, type Packet } from 'dns-packet'
import fc from 'fast-check'
import type { ConversationGenerator } from './conversation.ts'

const name = fc.constantFrom(
  'web.skydns.local',
  'WeB.SkyDNS.local',
  '7.web.skydns.local',
  '*.web.skydns.local',
  '_http._tcp.web.skydns.local',
  'skydns.local',
  `${'x'.repeat(63)}.skydns.local`,
  '7.0.0.10.in-addr.arpa',
  'elsewhere.test',
  '.',
)
const question = fc.record({
  name,
  type: fc.constantFrom(
    'A',
    'AAAA',
    'SRV',
    'TXT',
    'PTR',
    'NS',
    'SOA',
    'CNAME',
    'MX',
    'ANY',
    'AXFR',
  ),
  class: fc.constantFrom('IN', 'IN', 'IN', 'CH', 'ANY'),
})
const edns = fc.record({
  type: fc.constant('OPT'),
  name: fc.constant('.'),
  udpPayloadSize: fc.constantFrom(0, 512, 1232, 65_535),
  ednsVersion: fc.constantFrom(0, 0, 1),
  options: fc.subarray([
    { code: 10, data: Buffer.alloc(8) },
    { code: 12, length: 100 },
  ]),
})
const message = fc
  .record({
    id: fc.nat(65_535),
    type: fc.constantFrom('query', 'query', 'query', 'query', 'response'),
    // Recursion desired, truncated, and the opcodes NOTIFY and UPDATE.
    flags: fc.constantFrom(0, 0x100, 0x100, 0x200, 4 << 11, 5 << 11),
    questions: fc.oneof(
      { weight: 5, arbitrary: fc.tuple(question) },
      fc.array(question, { maxLength: 2 }),
    ),
    additionals: fc.array(edns, { maxLength: 2 }),
  })
  .map((packet) => encode(packet as Packet))

function withLength(bytes: Buffer): Buffer {
  return Buffer.concat([Buffer.of(bytes.length >> 8, bytes.length & 0xff), bytes])
}

export const DNS_OVER_UDP: ConversationGenerator = {
  name: 'DNS over UDP',
  listeners: ['dns-udp'],
  turns: () => fc.array(message, { minLength: 1, maxLength: 10 }),
}

const pipeline = fc
  .tuple(
    fc.array(message.map(withLength), { minLength: 1, maxLength: 5 }),
    fc.constantFrom(1, 1, 1, 100),
  )
  .map(([messages, times]) => Buffer.concat(Array.from({ length: times }, () => messages).flat()))

export const DNS_OVER_TCP: ConversationGenerator = {
  name: 'DNS over TCP',
  listeners: ['dns-tcp'],
  turns: () => fc.array(pipeline, { minLength: 1, maxLength: 3 }),
}
