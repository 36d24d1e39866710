import { expect, test } from 'vitest'
import { AddressBook } from '../../src/peer/address-book.ts'

const SELF = '0000000000000001'
const PEER = '0000000000000002'

function bookWith(...urls: string[]): AddressBook {
  const book = new AddressBook(SELF, ['http://settings:1'])
  book.record([
    { id: SELF, urls: ['http://record:1'] },
    { id: PEER, urls },
  ])
  return book
}

test('announces both the recorded URLs and those of the settings', () => {
  expect(bookWith().ownUrls).toEqual(['http://record:1', 'http://settings:1'])
})

test('tries an announced URL last, and only while its connection lasts', () => {
  const book = bookWith('http://old:2')
  book.announce(PEER, ['http://new:2', 'http://old:2'])
  expect(book.peers).toEqual([{ id: PEER, urls: ['http://old:2', 'http://new:2'] }])
  expect([book.isRecorded(PEER, 'http://old:2'), book.isRecorded(PEER, 'http://new:2')]).toEqual([
    true,
    false,
  ])
  book.withdraw(PEER)
  expect(book.peers).toEqual([{ id: PEER, urls: ['http://old:2'] }])
})

test('follows a peer from http to https', () => {
  const book = bookWith('http://old:2')
  book.announce(PEER, ['https://new:2'])
  expect(book.peers[0]?.urls).toEqual(['http://old:2', 'https://new:2'])
})

test('never dials a peer without TLS if its record requires TLS', () => {
  const book = bookWith('https://old:2')
  book.announce(PEER, ['http://new:2', 'unix:///tmp/new', 'https://new:2'])
  expect(book.peers[0]?.urls).toEqual(['https://old:2', 'https://new:2'])
})

test('answers the 16 newest strangers, and all members', () => {
  const book = bookWith('http://p:2')
  const ids = Array.from({ length: 20 }, (_, i) => (100 + i).toString(16).padStart(16, '0'))
  for (const id of [PEER, ...ids]) book.announce(id, [`http://${id}:1`])
  expect(book.peers.map(({ id }) => id)).toEqual([PEER, ...ids.slice(4)])
})
