export { UsageError } from '../base/usage-error.ts'
