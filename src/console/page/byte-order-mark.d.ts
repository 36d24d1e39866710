/** The package's own declarations would bring Node's types into the page. See tsconfig.json. */
export function getBOMEncoding(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | null
