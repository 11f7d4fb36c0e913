// Issues the hub's certificate in the layout of cert-manager: tls.crt has the leaf and an intermediate, ca.crt the root.
import 'reflect-metadata'
import { randomUUID, webcrypto } from 'node:crypto'
import * as x509 from '@peculiar/x509'
import type { Entries } from '../keyring.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const CA = [new x509.BasicConstraintsExtension(true, undefined, true)]

interface Issued {
  readonly certificate: x509.X509Certificate
  readonly keys: webcrypto.CryptoKeyPair
}

interface LeafOptions {
  readonly name?: string
  readonly until?: string
  readonly usage?: 'serverAuth' | 'clientAuth'
  /** Renews the root with its old key. */
  readonly rootUntil?: string
}

async function issue(
  subject: string,
  extensions: x509.Extension[],
  options: { issuer?: Issued; until?: string | undefined; keys?: Issued['keys'] } = {},
): Promise<Issued> {
  const { issuer, until = '2100' } = options
  const keys = options.keys ?? (await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']))
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: issuer?.certificate.subject ?? subject,
    notBefore: new Date('2020'),
    notAfter: new Date(until),
    signingAlgorithm: ALGORITHM,
    publicKey: keys.publicKey,
    signingKey: (issuer?.keys ?? keys).privateKey,
    extensions,
  })
  return { certificate, keys }
}

export async function createIssuer(
  subject = `CN=${randomUUID()}`,
): Promise<(leaf?: LeafOptions) => Promise<Entries>> {
  const root = await issue(subject, CA)
  const intermediate = await issue('CN=intermediate', CA, { issuer: root })
  const toPem = (...chain: Issued[]): string =>
    chain.map(({ certificate }) => `${certificate.toString('pem')}\n`).join('')
  return async ({ name = 'tributary-hub', until, usage = 'serverAuth', rootUntil } = {}) => {
    const extensions = [
      new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: name }]),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage[usage]]),
    ]
    const leaf = await issue('CN=hub', extensions, { issuer: intermediate, until })
    const key = await webcrypto.subtle.exportKey('pkcs8', leaf.keys.privateKey)
    return {
      'tls.crt': toPem(leaf, intermediate),
      'tls.key': x509.PemConverter.encode(key, 'PRIVATE KEY'),
      'ca.crt': toPem(rootUntil ? await issue(subject, CA, { keys: root.keys, until: rootUntil }) : root),
    }
  }
}
