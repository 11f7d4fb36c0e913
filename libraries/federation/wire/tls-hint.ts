// Adds a hint to TLS verification errors, which mean that a proxy or load balancer terminates TLS, or that the hub's
// certificate was replaced.
const NOT_VERIFIED =
  /self[- ]signed certificate|certificate signature failure|unable to (get (local )?issuer certificate|verify the first certificate)/

const TLS_HINT =
  'this is not the certificate of the hub: a load balancer or proxy on the way must pass TCP through and not end TLS; if the certificate was replaced, run: kubectl tributary keys status'

/** gRPC reports the TLS library's error only as text. */
// eslint-disable-next-line tributary/no-message-parsing -- gRPC passes on only OpenSSL's message
export const isCertificateError = (message: string): boolean => NOT_VERIFIED.test(message)

/** Appends the hint to the message of a certificate verification error. Returns the same error object. */
export function addTlsHint(error: Error): Error {
  if (isCertificateError(error.message)) error.message += `; ${TLS_HINT}`
  return error
}
