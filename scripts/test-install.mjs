/** `npm run test:install`: installs the programs that the tests need. */

import { installPackages } from './programs/installer.mjs'
import { fail } from './setup.mjs'

try {
  installPackages()
} catch (error) {
  fail(`cannot install the programs that the tests need: ${error.message}`)
}
