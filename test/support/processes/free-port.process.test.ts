import { expect, onTestFinished, test, vi } from 'vitest'
import { freePort } from './free-port.ts'

test('skips a port that fetch refuses to call', async () => {
  await expect(fetch('http://127.0.0.1:10080')).rejects.toHaveProperty('cause.message', 'bad port')
  // The first draw is port 10,080.
  const random = vi.spyOn(Math, 'random').mockReturnValueOnce(0.00805)
  onTestFinished(() => random.mockRestore())
  expect(await freePort()).not.toBe(10_080)
})
