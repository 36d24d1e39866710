import { NEWEST_CLIENT } from './go-modules.ts'
import { testTutorialsWith } from './go-tutorials.ts'

testTutorialsWith(NEWEST_CLIENT)
