// Adds a hint to TLS verification errors, which usually mean that a proxy or load balancer terminates TLS.
const NOT_VERIFIED =
  /self[- ]signed certificate|unable to (get (local )?issuer certificate|verify the first certificate)/

const TLS_HINT =
  'this is not the certificate of the hub: a load balancer or proxy on the way must pass TCP through and not end TLS'

/** Appends the hint to the message of a certificate verification error. Returns the same error object. */
export function addTlsHint(error: Error): Error {
  if (NOT_VERIFIED.test(error.message)) error.message += `; ${TLS_HINT}`
  return error
}
