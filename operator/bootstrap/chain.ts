// Checks a certificate for the hub that a user or an issuer supplies, before any node depends on it.
import type { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { duplexPair } from 'node:stream'
import { connect, createSecureContext, TLSSocket } from 'node:tls'
import { HUB_SERVER_NAME } from '#federation/wire/protocol.ts'
import { getErrorMessage } from '#util/errors.ts'
import { isRoot, parseCertificates, parseKeyPair } from '#util/pem.ts'

type TlsEntries = Readonly<Partial<Record<'tls.crt' | 'tls.key' | 'ca.crt', string>>>

export interface Chain {
  /** The hub's certificate, followed by its intermediates. */
  readonly path: readonly X509Certificate[]
  readonly root: X509Certificate
}

const HANDSHAKE_TIMEOUT_MS = 10_000

/** Issuers put intermediates into either file. */
export function readChain(entries: TlsEntries): Chain {
  const { 'tls.crt': cert, 'tls.key': key, 'ca.crt': bundle } = entries
  if (!cert || !key || !bundle) throw new Error('expected the entries tls.crt, tls.key and ca.crt')
  const [leaf, ...sent] = parseCertificates(parseKeyPair(cert, key).cert)
  if (!leaf?.checkHost(HUB_SERVER_NAME))
    throw new Error(`tls.crt is not valid for the DNS name ${HUB_SERVER_NAME}`)
  const authorities = parseCertificates(bundle)
  const extend = (path: X509Certificate[]): Chain => {
    const isIssuer = (ca: X509Certificate) => path.at(-1)?.verify(ca.publicKey)
    // A CA that was renewed with the same key matches too, and follows its predecessor.
    const root = authorities.filter(isRoot).findLast(isIssuer)
    if (root) return { path, root }
    const next = [...sent, ...authorities].find((ca) => !path.includes(ca) && isIssuer(ca))
    if (next) return extend([...path, next])
    throw new Error('tls.crt, followed by its intermediates, does not lead to a self-signed CA in ca.crt')
  }
  return extend([leaf])
}

/** The certificates that a client checks. The first to expire ends all connections. */
export function listChain(entries: TlsEntries): X509Certificate[] {
  const { path, root } = readChain(entries)
  return [...path, root]
}

/** Throws unless a node that trusts ca.crt would accept the certificate. */
export async function assertAccepted(entries: TlsEntries, now: number): Promise<void> {
  const invalid = listChain(entries).find((each) => now < +each.validFromDate || now > +each.validToDate)
  if (invalid) {
    const name = invalid.subjectAltName ?? invalid.subject
    throw new Error(`${name} is valid only from ${invalid.validFrom} to ${invalid.validTo}`)
  }
  // Only a handshake applies all of OpenSSL's rules, such as key usages and the choice between CAs of one name.
  const [near, far] = duplexPair()
  const secureContext = createSecureContext({ cert: entries['tls.crt'], key: entries['tls.key'] })
  const server = new TLSSocket(far, { isServer: true, secureContext }).on('error', () => undefined)
  const client = connect({ socket: near, ca: entries['ca.crt'], servername: HUB_SERVER_NAME })
  try {
    await once(client, 'secureConnect', { signal: AbortSignal.timeout(HANDSHAKE_TIMEOUT_MS) })
  } catch (error) {
    throw new Error(
      `nodes would reject the certificate (${getErrorMessage(error)}); it must be a server certificate, and each CA needs its own subject or key identifier`,
      { cause: error },
    )
  } finally {
    client.destroy()
    server.destroy()
  }
}
