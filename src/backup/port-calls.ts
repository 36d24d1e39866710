/** Method calls from another thread. Each is answered at once, so the responses keep their order. */

import type { MessagePort } from 'node:worker_threads'

type Method = (...args: unknown[]) => unknown

export type CallPort<Target> = <Name extends keyof Target>(
  name: Name,
  ...args: Target[Name] extends (...args: infer Args) => unknown ? Args : never
) => Promise<Target[Name] extends (...args: never) => infer Result ? Result : never>

export function answerCalls(port: MessagePort, target: object): void {
  port.on('message', ([name, ...args]: [string, ...unknown[]]) => {
    port.postMessage((target as Record<string, Method>)[name]?.(...args), [])
  })
}

export function callsOver<Target>(port: MessagePort): CallPort<Target> {
  const pending: ((result: never) => void)[] = []
  port.on('message', (result: unknown) => pending.shift()?.(result as never))
  return (...call) =>
    new Promise((resolve) => {
      pending.push(resolve)
      port.postMessage(call, [])
    })
}
