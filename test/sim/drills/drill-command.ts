import { spawnSync } from 'node:child_process'

/** Runs `npm run sim -- drills`. */
export function drills(...flags: string[]): { status: number | null; stdout: string } {
  const words = ['scripts/sim.mjs', 'drills', ...flags]
  const { status, stdout } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  return { status, stdout }
}
