import { readdirSync } from 'node:fs'
import { getPriority } from 'node:os'
import { expect, test } from 'vitest'
import { builtEmbed } from '../../../console/built-embed.ts'

test('passwords are hashed at the priority of the process, so that a busy machine does not starve logins', async () => {
  await using server = await builtEmbed().startServer({ bcryptCost: 4 })
  const body = JSON.stringify({ name: 'ann', password: 'secret' })
  const added = await fetch(`${server.endpoints[0]}/v3/auth/user/add`, { method: 'POST', body })
  expect(added.status).toBe(200)
  const priorities = readdirSync('/proc/self/task').map((thread) => getPriority(Number(thread)))
  expect(new Set(priorities)).toEqual(new Set([getPriority()]))
})
