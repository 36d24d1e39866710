/**
 * Finds comments and test names that open with a clause or a fragment in place of a subject or
 * verb.
 */

const CLAUSE = /^(What|Who|Whoever|Whom|Whose|Those|That of|Of|As long as|So many|So long as)\b/
const FRAGMENT = /^(of|that|is|are|has|have|what|who|whoever|those|which|and)\b/i
const COMMENT = /^\s*(?:\/\*\*?|\/\/)\s*(.*)|^\s*\* (.*)/
const TEST_NAME = /(?:\b(?:it|test)(?:\.\w+)*|[\])]\))\(\s*['"`]([^\n]*)/g

/** Returns each offending line as "number: text". Only a comment's first sentence counts. */
export function badOpenings(source: string, hasTests: boolean): string[] {
  const found: string[] = []
  let isInSentence = false
  source.split('\n').forEach((line, i) => {
    const match = COMMENT.exec(line)
    const text = match?.[1] ?? match?.[2] ?? ''
    if (!isInSentence && CLAUSE.test(text)) found.push(`${i + 1}: ${text}`)
    isInSentence = text !== '' && !line.endsWith('*/')
  })
  for (const { 1: name = '', index } of hasTests ? source.matchAll(TEST_NAME) : []) {
    if (FRAGMENT.test(name)) found.push(`${source.slice(0, index).split('\n').length}: ${name}`)
  }
  return found
}
