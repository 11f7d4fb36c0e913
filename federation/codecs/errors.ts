/** The input is not a valid encoding. The message states what was found and what was expected. */
export class EncodingError extends Error {
  override name = 'EncodingError'
}
