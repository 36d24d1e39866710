/** Divides libuv's pool of threads between cold reads and everything else. */

type Environment = Record<string, string | undefined>

const VARIABLE = 'UV_THREADPOOL_SIZE'
/** libuv's default, which the state store's writes and all other file calls keep. */
const OTHER_THREADS = 4
const READ_THREADS = 8
const READ_THREADS_MIN = 2

/** Has an effect only before the pool's first use. */
export function enlargeThreadPool(env: Environment): void {
  env[VARIABLE] ??= String(OTHER_THREADS + READ_THREADS)
}

/** An embedded server has the pool of its program, which is usually the default. */
export function readThreadsOf(env: Environment): number {
  return Math.max(READ_THREADS_MIN, (Number(env[VARIABLE]) || OTHER_THREADS) - OTHER_THREADS)
}
