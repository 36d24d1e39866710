/**
 * `npm run test:install -- [SOURCE...]`: installs the programs that the tests need, or those of
 * some sources.
 */

import { installForTests } from './programs/installer.mjs'

installForTests(process.argv.slice(2))
