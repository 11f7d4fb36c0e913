// Issues the hub's certificate in the layout of cert-manager: tls.crt has the leaf and an intermediate, ca.crt the root.
import 'reflect-metadata'
import { webcrypto } from 'node:crypto'
import * as x509 from '@peculiar/x509'
import type { Entries } from '../keyring.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const CA = [new x509.BasicConstraintsExtension(true, undefined, true)]

interface Issued {
  readonly certificate: x509.X509Certificate
  readonly key: webcrypto.CryptoKey
}

async function issue(
  subject: string,
  extensions: x509.Extension[],
  issuer?: Issued,
  until = '2100',
): Promise<Issued> {
  const { publicKey, privateKey: key } = await webcrypto.subtle.generateKey(ALGORITHM, true, [
    'sign',
    'verify',
  ])
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: issuer?.certificate.subject ?? subject,
    notBefore: new Date('2020'),
    notAfter: new Date(until),
    signingAlgorithm: ALGORITHM,
    publicKey,
    signingKey: issuer?.key ?? key,
    extensions,
  })
  return { certificate, key }
}

export async function createIssuer(): Promise<
  (leaf?: { name?: string; until?: string }) => Promise<Entries>
> {
  const root = await issue('CN=root', CA)
  const intermediate = await issue('CN=intermediate', CA, root)
  const toPem = (...chain: Issued[]): string =>
    chain.map(({ certificate }) => `${certificate.toString('pem')}\n`).join('')
  return async ({ name = 'tributary-hub', until } = {}) => {
    const names = new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: name }])
    const leaf = await issue('CN=hub', [names], intermediate, until)
    const key = x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', leaf.key), 'PRIVATE KEY')
    return { 'tls.crt': toPem(leaf, intermediate), 'tls.key': key, 'ca.crt': toPem(root) }
  }
}
