/**
 * `npm start -- [flags]`: installs and builds what is missing, then runs the server in this
 * process, so signals and exit codes need no forwarding.
 */

import { pathToFileURL } from 'node:url'
import { checkNode, ensureBuild, ensurePackages, SERVER } from './setup.mjs'

checkNode()
ensurePackages(false)
ensureBuild()
process.argv[1] = SERVER
await import(pathToFileURL(SERVER).href)
