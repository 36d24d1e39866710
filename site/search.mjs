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

/** Ranks introductions first, and pages for contributors last. */
function boostDocument(page) {
  if (/\/(internals|development|test)\/|\/(ARCHITECTURE|CHANGELOG|CONTRIBUTING)\./.test(page)) {
    return 0.3
  }
  return /\/(concepts|tutorial)\./.test(page) ? 1.5 : 1
}
