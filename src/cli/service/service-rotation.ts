/** `quorate service disable` and `enable`: take an instance out of rotation, and put it back. */

import { UsageError } from '../../base/usage-error.ts'
import { localTime } from '../../client/time/local-time.ts'
import { isOwnDatacenter } from '../../discovery/client/own-datacenter.ts'
import { operatorName, Rotation } from '../../discovery/client/rotation.ts'
import type { Invocation } from '../syntax/command-spec.ts'
import { printText, warn } from '../process/output.ts'

interface RotationFlags {
  readonly zone: string
  readonly reason?: string
  readonly for?: number
  readonly force?: boolean
}

type Switch = Invocation<[instance: string], RotationFlags>

export async function disable(invocation: Switch): Promise<void> {
  const { args, flags, options } = invocation
  const objection = await rotationOf(invocation).disable({
    by: operatorName(options),
    reason: flags.reason ?? '',
    ttl: flags.for,
    isForced: flags.force === true,
    forceHint: 'pass --force',
    isOwnDatacenter: (name) => isOwnDatacenter(options, name),
  })
  if (objection !== undefined) warn(`quorate: warning: ${objection}`)
  const until = flags.for === undefined ? '' : ` until ${localTime(Date.now() + flags.for * 1000)}`
  printText([`${args[0]} is disabled${until}`])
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
  return new Rotation(client, { service, id, zone })
}
