/** Fuzzes DNS questions, and the entries that answer them. */

import { decode, encode, type RecordType } from 'dns-packet'
import { keyFromText } from '../../../src/base/key.ts'
import { LeaseTable } from '../../../src/lease/lease-table.ts'
import { Store } from '../../../src/mvcc/store.ts'
import { DnsResponder } from '../../../src/discovery/dns/dns-responder.ts'
import { ServiceDirectory } from '../../../src/discovery/service-directory.ts'
import { ZoneAnswers } from '../../../src/discovery/dns/zone-answers.ts'
import { MemoryBackend } from '../../support/storage/memory-backend.ts'
import { hold, type Decoder } from '../decoder.ts'

const FULL_INPUTS = 1_000_000
const TYPES: readonly RecordType[] = ['A', 'SRV', 'TXT', 'CNAME', 'SOA', 'NS', 'MX']
const ENTRY = { host: 'b.skydns.local', port: 80, weight: 3, text: 't', ttl: 60, targetstrip: 1 }

export function dnsDecoders(): Decoder[] {
  return [questionDecoder(), entryDecoder()]
}

function responderOver(value: Uint8Array): DnsResponder {
  const store = new Store(new MemoryBackend())
  const write = store.beginWrite()
  write.put(keyFromText('/skydns/local/skydns/a/1'), value, 0n)
  write.put(keyFromText('/skydns/local/skydns/b'), Buffer.from('{"host":"10.0.0.1"}'), 0n)
  write.end()
  const state = {
    store,
    leases: new LeaseTable(),
    clock: { nowMs: () => 0 },
    changeCount: () => 0,
    datacenters: { list: [], version: 0 },
  }
  const zones = ['skydns.local']
  return new DnsResponder(new ZoneAnswers(new ServiceDirectory(state, zones)), zones)
}

function answerTo(responder: DnsResponder, question: Buffer): Buffer | undefined {
  const answer = responder.respond(question, 'udp')
  hold(!(answer instanceof Promise), 'no upstream server is asked')
  return answer as Buffer | undefined
}

function questionDecoder(): Decoder {
  const responder = responderOver(Buffer.from(JSON.stringify(ENTRY)))
  return {
    name: 'dns/question',
    seeds: TYPES.map((type) => encode({ id: 1, questions: [{ name: 'a.skydns.local', type }] })),
    inputs: FULL_INPUTS,
    run: (bytes) => {
      const answer = answerTo(responder, bytes)
      if (answer === undefined) return false
      hold(answer.length <= 1232, 'an answer fits into a datagram')
      hold(decode(answer).type === 'response', 'an answer is a valid response')
      return true
    },
  }
}

/** Whatever a key's value is, queries for its name and for a neighboring name are answered. */
function entryDecoder(): Decoder {
  const questions = TYPES.map((type) =>
    encode({ id: 1, questions: [{ name: 'a.skydns.local', type }] }),
  )
  return {
    name: 'dns/entry',
    seeds: [Buffer.from(JSON.stringify(ENTRY)), Buffer.from('{"host":"10.0.0.1"}')],
    inputs: FULL_INPUTS / 10,
    form: 'text',
    // Each question gets the usual allowance.
    freeBytes: TYPES.length * 1024 * 1024,
    run: (bytes) => {
      const responder = responderOver(bytes)
      const answers = questions.map((question) => answerTo(responder, question))
      return answers.some(
        (answer) => answer !== undefined && (decode(answer).answers ?? []).length > 0,
      )
    },
  }
}
