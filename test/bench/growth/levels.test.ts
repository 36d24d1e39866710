import { expect, it } from 'vitest'
import { allLevelOff, growthTables, levelsOff } from '../../../bench/growth/levels.ts'

const rising = (from: number, step: number): number[] =>
  Array.from({ length: 10 }, (_, tenth) => from + tenth * step)

it.each([
  ['a rise during the warm-up', [50, 90, 120, 140, 150, 151, 149, 152, 150, 153], true],
  ['a single spike near the end', [150, 150, 150, 150, 150, 150, 150, 150, 150, 300], true],
  ['a rise within the slack', rising(10, 1), true],
  ['a single step', [248, 283, 292, 294, 296, 297, 296, 315, 315, 315], false],
  ['a rise in two steps', [248, 283, 292, 294, 296, 296, 296, 315, 315, 334], false],
  ['a steady rise with a spike', [150, 154, 158, 162, 166, 170, 174, 178, 182, 300], false],
  ['a steady rise', rising(150, 4), false],
  ['a rise that starts late', [150, 150, 150, 150, 150, 150, 150, 160, 170, 180], false],
])('the soak judges whether %s levels off', (_, tenths, expected) => {
  expect(levelsOff(tenths, { slack: 4, tolerance: 0.05 })).toBe(expected)
})

it('the table gives each resource of each member its own verdict', () => {
  const member = (step: number) =>
    rising(100, step).map((openFiles) => ({ memoryMiB: 100, openFiles, diskMiB: 100 }))
  const members = [member(0), member(10)]
  const text = growthTables([{ target: 'a', churn: 'keys', work: '9 keys', seconds: 1, members }])
  expect(text.split('\n').filter((line) => line.includes('NO'))).toEqual([
    expect.stringMatching(/^\| open files \| follower 1 \| +100 \|.* 190 \| +NO \|$/),
  ])
})

it.each([
  ['heapMiB', 1, 2],
  ['memoryMiB', 10, 15],
  ['openFiles', 1, 2],
  ['diskMiB', 5, 6],
])(
  'a run passes if %s rises by %i a tenth on one member, and fails with %i',
  (key, noise, leak) => {
    const member = (step: number) =>
      rising(100, step).map((value) => ({
        heapMiB: 100,
        memoryMiB: 100,
        openFiles: 100,
        diskMiB: 100,
        [key]: value,
      }))
    const run = { target: 'a', churn: 'keys', work: '9 keys', seconds: 1 }
    expect(allLevelOff({ ...run, members: [member(0), member(noise)] })).toBe(true)
    expect(allLevelOff({ ...run, members: [member(0), member(leak)] })).toBe(false)
  },
)
