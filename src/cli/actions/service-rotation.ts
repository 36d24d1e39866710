/** `quorate service disable` and `enable`: take an instance out of rotation, and put it back. */

import { UsageError } from '../../base/usage-error.ts'
import { operatorName, Rotation } from '../../discovery/client/rotation.ts'
import type { Invocation } from '../command-spec.ts'
import { printText, warn } from '../output.ts'

interface RotationFlags {
  readonly zone: string
  readonly reason?: string
  readonly force?: boolean
}

type Switch = Invocation<[instance: string], RotationFlags>

export async function disable(invocation: Switch): Promise<void> {
  const { args, flags, options } = invocation
  const objection = await rotationOf(invocation).disable({
    by: operatorName(options),
    reason: flags.reason ?? '',
    isForced: flags.force === true,
    forceHint: 'pass --force',
  })
  if (objection !== undefined) warn(`quorate: warning: ${objection}`)
  printText([`${args[0]} is disabled`])
}

export async function enable(invocation: Switch): Promise<void> {
  const wasDisabled = await rotationOf(invocation).enable()
  printText([`${invocation.args[0]} ${wasDisabled ? 'is enabled' : 'was not disabled'}`])
}

function rotationOf({ args: [name], flags: { zone }, client }: Switch): Rotation {
  const [, service, id] = /^([^/]+)\/(.+)$/s.exec(name) ?? []
  if (service === undefined || id === undefined) {
    throw new UsageError(`"${name}" is not NAME/ID; quorate service list prints the instances`)
  }
  return new Rotation(client.kv, { service, id, zone })
}
