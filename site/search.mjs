/**
 * The search, which runs in the browser. VitePress sends these functions there as text, so they
 * cannot use anything outside their own bodies.
 */

export const SEARCH = {
  provider: 'local',
  options: {
    detailedView: true,
    miniSearch: {
      options: { processTerm },
      searchOptions: {
        boostDocument,
        tokenize: wordsOfQuestion,
        fuzzy: (term) => (term.length > 5 ? 0.2 : false),
      },
    },
  },
}

/** Adds the manual's terms to the words that a newcomer is likely to use. */
function wordsOfQuestion(question) {
  return question
    .replace(/\bback up\b/gi, 'backup')
    .replace(/\b(https|ssl)\b/gi, 'tls')
    .replace(/\b(nodes?|servers?)\b/gi, '$& member')
    .replace(/\bset up\b/gi, '')
    .replace(/\b(change the )?ports?\b/gi, 'port listen urls')
    .replace(/\bforgot\b/gi, 'forgotten')
    .replace(/\bmonitor(ing)?\b/gi, '$& metrics')
    .split(/[\s\p{P}]+/u)
}

/** Drops the filler words of a question, and lets "leases" match "lease". */
function processTerm(term) {
  const filler =
    /^(a|an|and|are|can|do|does|for|from|happens|how|i|if|in|is|it|me|my|need|of|on|should|the|to|what|when|where|which|why|with)$/
  const word = term.toLowerCase()
  return filler.test(word) ? null : word.replace(/(?<=.{3}[^s])s$/, '')
}

/** Ranks the guide that is named after a term first, and pages for contributors last. */
function boostDocument(page, term, { titles }) {
  if (/\/(internals|development|test)\/|\/(ARCHITECTURE|CHANGELOG|CONTRIBUTING)\./.test(page)) {
    return 0.3
  }
  const name = /([\w-]+)\.html/.exec(page)?.[1] ?? ''
  const isTopic = name.split('-').some((word) => word.replace(/(?<=.{3}[^s])s$/, '') === term)
  if (isTopic) return titles.length === 0 ? 8 : 2
  if (name === 'command-reference') return 0.6
  return ['concepts', 'tutorial'].includes(name) ? 1.5 : 1
}
