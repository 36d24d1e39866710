import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { Supervisor, type SetProblem } from '../../src/server/supervisor.ts'

interface Run {
  readonly signal: AbortSignal
  readonly setProblem: SetProblem
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

beforeEach(() => {
  vi.useFakeTimers()
  return () => vi.useRealTimers()
})

function supervise(isDue: boolean) {
  const state = { isDue }
  const runs: Run[] = []
  const warn = vi.fn()
  const run = (signal: AbortSignal, setProblem: SetProblem): Promise<void> =>
    new Promise((resolve, reject) => runs.push({ signal, setProblem, resolve, reject }))
  const supervisor = new Supervisor(
    { name: 'backup', isDue: () => state.isDue, run },
    { nowMs: () => Date.now() },
    { debug: vi.fn(), info: vi.fn(), warn, error: vi.fn() },
  )
  setInterval(() => supervisor.tick(), 100)
  onTestFinished(() => void supervisor.stop())
  return { state, runs, warn, supervisor }
}

test('runs a job only while it is due, and never twice at once', async () => {
  const { state, runs } = supervise(false)
  const turn = async (isDue: boolean): Promise<boolean[]> => {
    state.isDue = isDue
    await vi.advanceTimersByTimeAsync(1000)
    return runs.map(({ signal }) => signal.aborted)
  }
  expect(await turn(false)).toEqual([])
  expect(await turn(true)).toEqual([false])
  expect(await turn(false)).toEqual([true])
  expect(await turn(true)).toEqual([true])
  runs[0]?.resolve()
  expect(await turn(true)).toEqual([true, false])
})

test('retries a failing job with growing pauses, and logs the reason once', async () => {
  const { runs, warn, supervisor } = supervise(true)
  const pausesMs: number[] = []
  for (let count = 1; count <= 10; count++) {
    const failedMs = Date.now()
    runs.at(-1)?.reject(new Error('no bucket'))
    while (runs.length === count) await vi.advanceTimersByTimeAsync(100)
    pausesMs.push(Date.now() - failedMs)
  }
  expect(pausesMs).toEqual([500, 500, 1000, 2000, 4000, 8000, 16_000, 30_000, 30_000, 30_000])
  expect(supervisor.report).toMatchObject({ isDue: true, problem: 'no bucket', failingMs: 122_000 })
  expect(warn).toHaveBeenCalledOnce()
  runs.at(-1)?.setProblem(undefined)
  expect(supervisor.report).toMatchObject({ problem: '', failingMs: 0 })
})

test("reports a run's own problem until the job is no longer due", async () => {
  const { state, runs, supervisor } = supervise(true)
  runs[0]?.setProblem('cannot write a')
  await vi.advanceTimersByTimeAsync(2000)
  runs[0]?.setProblem('cannot write b')
  expect(supervisor.report).toMatchObject({ problem: 'cannot write b', failingMs: 2000 })
  state.isDue = false
  await vi.advanceTimersByTimeAsync(100)
  runs[0]?.reject(new Error('aborted'))
  await vi.advanceTimersByTimeAsync(0)
  expect(supervisor.report).toEqual({ name: 'backup', isDue: false, problem: '', failingMs: 0 })
})

test('waits for the run when it stops, and starts no other', async () => {
  const { runs, supervisor } = supervise(true)
  const onStopped = vi.fn()
  void supervisor.stop().then(onStopped)
  await vi.advanceTimersByTimeAsync(1000)
  expect([runs[0]?.signal.aborted, onStopped.mock.calls.length]).toEqual([true, 0])
  runs[0]?.resolve()
  await vi.advanceTimersByTimeAsync(1000)
  expect([runs.length, onStopped.mock.calls.length]).toEqual([1, 1])
})
