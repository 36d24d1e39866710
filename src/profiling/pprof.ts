/** Converts V8's profiles to the format that `go tool pprof` reads. */

import type { HeapProfiler, Profiler, Runtime } from 'node:inspector'
import { basename } from 'node:path'
import { Profile, StringTable, type FunctionInput, type SampleInput } from 'pprof-format'

/** A function on a call path, with the amount that it used itself. */
interface CallNode {
  readonly callFrame: Runtime.CallFrame
  readonly selfSize: number
  readonly children: readonly CallNode[]
}

export function cpuPprof({
  nodes,
  samples = [],
  startTime,
  endTime,
}: Profiler.Profile): Uint8Array {
  const durationNanos = (endTime - startTime) * 1000
  const sampleNanos = Math.round(durationNanos / Math.max(1, samples.length))
  const hits = new Map<number, number>()
  for (const id of samples) hits.set(id, (hits.get(id) ?? 0) + 1)
  const byId = new Map(nodes.map((node) => [node.id, node]))
  const treesOf = (ids: readonly number[] = []): CallNode[] =>
    ids
      .flatMap((id) => byId.get(id) ?? [])
      .filter(({ callFrame }) => callFrame.functionName !== '(idle)')
      .map(({ id, callFrame, children }) => ({
        callFrame,
        selfSize: (hits.get(id) ?? 0) * sampleNanos,
        children: treesOf(children),
      }))
  return encode(treesOf(nodes[0]?.children), 'cpu', 'nanoseconds', durationNanos)
}

export function heapPprof({ head }: HeapProfiler.SamplingHeapProfile): Uint8Array {
  return encode(head.children, 'inuse_space', 'bytes', 0)
}

function encode(
  roots: readonly CallNode[],
  type: string,
  unit: string,
  durationNanos: number,
): Uint8Array {
  const strings = new StringTable()
  const functions = new FunctionTable(strings)
  const samples: SampleInput[] = []
  const visit = ({ callFrame, selfSize, children }: CallNode, callers: number[]): void => {
    const stack = [functions.idOf(callFrame), ...callers]
    if (selfSize > 0) samples.push({ locationId: stack, value: [selfSize] })
    for (const child of children) visit(child, stack)
  }
  for (const root of roots) visit(root, [])
  const valueType = { type: strings.dedup(type), unit: strings.dedup(unit) }
  return new Profile({
    sampleType: [valueType],
    periodType: valueType,
    sample: samples,
    // Without `hasFunctions`, pprof looks for the names in a binary.
    mapping: [{ id: 1, filename: strings.dedup('quorate'), hasFunctions: true }],
    function: functions.rows,
    location: functions.rows.map(({ id, startLine }) => ({
      id,
      mappingId: 1,
      line: [{ functionId: id, line: startLine }],
    })),
    stringTable: strings,
    timeNanos: BigInt(Date.now()) * 1_000_000n - BigInt(durationNanos),
    durationNanos,
  }).encode()
}

class FunctionTable {
  readonly rows: Required<Omit<FunctionInput, 'systemName'>>[] = []
  readonly #ids = new Map<string, number>()
  readonly #strings: StringTable

  constructor(strings: StringTable) {
    this.#strings = strings
  }

  idOf({ functionName, url, lineNumber }: Runtime.CallFrame): number {
    const [file, startLine] = [basename(url), lineNumber + 1]
    // V8 omits a method's class, and pprof would merge all functions of one name.
    const name = (functionName || 'anonymous') + (file && ` ${file}:${startLine}`)
    const known = this.#ids.get(name)
    if (known !== undefined) return known
    const id = this.rows.length + 1
    const filename = this.#strings.dedup(file)
    this.rows.push({ id, name: this.#strings.dedup(name), filename, startLine })
    this.#ids.set(name, id)
    return id
  }
}
