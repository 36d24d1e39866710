/** Errors that spoil a copy of the state but leave the store intact. */

/** A state could not be staged. The live state is unaffected. */
export class StagingError extends Error {
  override readonly name = 'StagingError'
}

/** A view was aborted before its last record. */
export class ViewEndedError extends Error {
  override readonly name = 'ViewEndedError'

  constructor() {
    super('the state store was closed or replaced while its records were read')
  }
}
