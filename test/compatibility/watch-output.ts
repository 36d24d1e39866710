/**
 * The output of `watch`, made independent of how the member divided the events among responses.
 * That depends on timing: a member that finds its disk slow sends the events that it has so far.
 */

const HEADER_FIELDS = ['ClusterID', 'MemberID', 'Revision', 'RaftTerm']
const HEADER_LINE = new RegExp(`^"(${HEADER_FIELDS.join('|')})" : `)

/** Takes the result of `linesOf`, and puts all events under the header of the last response. */
export function asOneResponse(lines: readonly unknown[]): unknown[] {
  const header = lines.filter(isHeaderLine).slice(-HEADER_FIELDS.length)
  const responses = lines.filter(isJsonResponse)
  const events = responses.flatMap(({ Events }) => Events)
  const joined = responses.slice(-1).map((last) => ({ ...last, Events: events }))
  const rest = lines.filter((line) => !isHeaderLine(line) && !isJsonResponse(line))
  return [...header, ...joined, ...rest]
}

function isHeaderLine(line: unknown): boolean {
  return typeof line === 'string' && HEADER_LINE.test(line)
}

function isJsonResponse(line: unknown): line is { readonly Events: readonly unknown[] } {
  return typeof line === 'object' && line !== null && 'Events' in line
}
