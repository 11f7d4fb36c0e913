/** The input is not a valid encoding. */
export class EncodingError extends Error {
  override name = 'EncodingError'
}
