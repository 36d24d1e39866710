/** Wraps the methods of every member's Raft for the time of one schedule. */

import { Raft } from '../../../src/raft/raft.ts'
import { RawNode } from '../../../src/raft/raw-node.ts'
import type { Entry, MemberId } from '../../../src/raft/types.ts'
import { Applier } from '../../../src/server/apply/applier.ts'
import { MemberTracer } from './member-tracer.ts'
import type { TraceWriter } from './trace-writer.ts'

type Method = (...args: never[]) => unknown
type MethodName<Class> = { [Name in keyof Class]: Class[Name] extends Method ? Name : never }
type Around<Class, Call> = Call extends (...args: infer Args) => infer Result
  ? (self: Class, call: () => Result, ...args: Args) => Result
  : never

/** The calls of RawNode that can change the state, except `ready`. */
const CALLS = [
  'tick',
  'resign',
  'campaign',
  'propose',
  'proposeConfChange',
  'step',
  'reportProcessExit',
  'snapshotInstalled',
  'appended',
  'applied',
  'applyConfChange',
] as const

/** Returns a function that removes the wrappers. */
export function observeRaft(writer: TraceWriter): () => void {
  const undo: (() => void)[] = []
  function wrap<Class, Name extends keyof Class & MethodName<Class>[keyof Class]>(
    { prototype }: { prototype: Class },
    name: Name,
    around: Around<Class, Class[Name]>,
  ): void {
    const method = prototype[name]
    prototype[name] = function (this: Class, ...args: never[]): unknown {
      return around(this, () => (method as Method).apply(this, args), ...args)
    } as Class[Name]
    undo.unshift(() => (prototype[name] = method))
  }

  const tracers = new Map<MemberId, MemberTracer>()
  const started = new WeakSet<Raft>()
  const of = ({ id }: Raft | RawNode): MemberTracer => tracers.get(id)!
  let applying: Entry

  // The constructor ends with this call.
  wrap(Raft, 'becomeFollower', (raft, call) => {
    call()
    if (started.has(raft)) return of(raft).catchUp()
    started.add(raft)
    tracers.set(raft.id, new MemberTracer(raft, writer, tracers.get(raft.id)))
  })
  wrap(Raft, 'step', (raft, call, message) => of(raft).step(message, call))
  wrap(Raft, 'send', (raft, call, message) => {
    of(raft).onSend(message)
    call()
  })
  wrap(Applier, 'applyConfChange', (_applier, call, entry) => {
    applying = entry
    return call()
  })
  wrap(RawNode, 'applyConfChange', (raw, call, change) => {
    of(raw).beforeChange(applying, change)
    return call()
  })
  wrap(RawNode, 'appended', (raw, call) => {
    of(raw).beforeAppended()
    call()
  })
  wrap(RawNode, 'snapshotInstalled', (raw, call) => {
    of(raw).beforeInstalled()
    call()
  })
  wrap(RawNode, 'reportProcessExit', (raw, call, id) => {
    of(raw).beforeExitReport(id)
    call()
  })
  wrap(RawNode, 'ready', (raw, call) => {
    const ready = call()
    of(raw).afterCall(ready.messages)
    if (ready.append !== undefined) of(raw).onAppend(ready.append)
    return ready
  })
  for (const name of CALLS) {
    wrap(RawNode, name, (raw: RawNode, call: () => unknown) => {
      const result = call()
      of(raw).afterCall()
      return result as never
    })
  }
  return () => undo.forEach((restore) => restore())
}
