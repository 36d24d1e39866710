import { expect, test } from 'vitest'
import { hasInheritedFiles, hasPreloads } from '../../../src/main/runtime/relaunch.ts'

test.each([
  [false, ['anon_inode:[eventpoll]', 'pipe:[1]', 'pipe:[1]', '/dev/null', '/dev/urandom']],
  [true, ['pipe:[1]']],
  [true, ['socket:[1]']],
  [true, ['/run/lock/quorate']],
])('hasInheritedFiles is %s for %j', (expected, links) => {
  expect(hasInheritedFiles(links)).toBe(expected)
})

test.each([
  [true, '-r ./agent.js'],
  [true, '--no-warnings --require=./agent.js'],
  [true, '"--import=file:///my agent.js"'],
  [true, '--experimental-loader ./hooks.js'],
  [false, '--no-warnings --title=my-r --trace-require-module=all'],
  [false, ''],
])('hasPreloads is %s for %j', (expected, flags) => {
  expect(hasPreloads({ NODE_OPTIONS: flags }, [])).toBe(expected)
  expect(hasPreloads({}, flags.split(' '))).toBe(expected)
})
