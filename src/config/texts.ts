/** How the texts of settings are taken apart, and shown in messages. */

/** A list has commas; one that is written over several lines may do without. */
export function listItems(text: string): readonly string[] {
  return text.trim().split(/\s*[,\n]\s*/)
}

/** For a sentence, which has one line. */
export function quoted(text: string): string {
  return `"${text.replaceAll(/\s+/g, ' ')}"`
}

/** The spellings that Go takes. */
export function parseBoolean(value: string): boolean | undefined {
  if (/^(1|t|T|true|TRUE|True)$/.test(value)) return true
  if (/^(0|f|F|false|FALSE|False)$/.test(value)) return false
  return undefined
}
