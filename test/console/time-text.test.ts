import { expect, onTestFinished, test } from 'vitest'
import { language } from '../../src/console/page/language.ts'
import { agoText, clockText, durationText } from '../../src/console/page/time-text.ts'

test.each([
  [0.234, '0.23 ms'],
  [999.9, '999 ms'],
  [1550, '1.5 s'],
  [59_557, '59 s'],
  [3_520_000, '58 min'],
  [3_600_000, '1 h'],
  [11_100_000, '3 h 5 min'],
  [47.5 * 3_600_000, '47 h'],
  [100 * 3_600_000, '4 days'],
])('%d ms read as %j', (ms, text) => {
  expect(durationText(ms)).toBe(text)
})

test('a time has a date unless it is today, and a year unless it is this year', () => {
  const now = new Date(2030, 5, 15, 12).getTime()
  expect(clockText(new Date(2030, 5, 15, 0, 41).getTime(), now)).toBe('00:41')
  expect(clockText(new Date(2030, 5, 14, 21, 5).getTime(), now)).toBe('Jun 14, 21:05')
  expect(clockText(new Date(2029, 5, 15, 21, 5).getTime(), now)).toBe('Jun 15, 2029, 21:05')
})

test('a past time is relative in both languages, and one in the future is "just now"', () => {
  onTestFinished(() => void (language.value = 'en'))
  expect([agoText(0, 3500), agoText(0, 200_000), agoText(500, 0)]).toEqual([
    '3 s ago',
    '3 min ago',
    'just now',
  ])
  language.value = 'zh'
  expect(agoText(0, 200_000)).toBe('3 分钟前')
})
