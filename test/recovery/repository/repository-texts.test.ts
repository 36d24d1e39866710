import { expect, test } from 'vitest'
import type { OwnFacts } from '../../../src/recovery/ports.ts'
import { repositoryRefusalText } from '../../../src/recovery/repository/repository-texts.ts'

test.each([
  ['successor', /--claim .* To keep the other, stop this cluster/],
  ['token', /If you have only changed the token, run "quorate backup backups --claim [^"]*"$/],
] as const)('the advice for a repository with another %s explains the claim', (sign, advice) => {
  const facts: Partial<OwnFacts> = { clientUrl: 'http://n1:2379', restoreFlags: [] }
  const repository = { location: 'backups', s3Endpoint: '' }
  expect(repositoryRefusalText({ kind: 'contested', sign }, repository, facts as OwnFacts)).toMatch(
    advice,
  )
})
