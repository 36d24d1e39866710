import { homedir } from 'node:os'
import { join } from 'node:path'

const DEFAULT_CACHE = process.getuid?.() === 0 ? '/var/cache' : join(homedir(), '.cache')

/** Downloads and builds that all clones share. scripts/programs/search-path.mjs names it too. */
export const CACHE = join(process.env['XDG_CACHE_HOME'] || DEFAULT_CACHE, 'quorate-tests')
