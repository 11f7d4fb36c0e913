// Generates a CA and a TLS server certificate. The hub's has a fixed server name, so it is valid at any address.
import 'reflect-metadata'
import { webcrypto, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import * as x509 from '@peculiar/x509'
import { HUB_SERVER_NAME } from '#federation/wire/protocol.ts'
import { TWINS_SERVICE } from '#federation/wire/twins-api.ts'

export interface ServerCertificates {
  /** CA certificate (PEM) that clients trust. */
  authority: string
  certificate: string
  key: string
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const TEN_YEARS_MS = 3650 * 24 * 3600 * 1000
/** Certificates are backdated because the clocks of edge nodes may be behind. */
const BACKDATED_MS = 24 * 3600 * 1000

export function createHubCertificates(now: number): Promise<ServerCertificates> {
  return createServerCertificates({ name: HUB_SERVER_NAME, host: HUB_SERVER_NAME }, now)
}

/** Valid for the names of the Service, and on loopback for `kubectl port-forward` and local runs. */
export function createTwinsCertificates(namespace: string, now: number): Promise<ServerCertificates> {
  const service = `${TWINS_SERVICE}.${namespace}`
  const aliases = [`${service}.svc.cluster.local`, service, TWINS_SERVICE, 'localhost', '127.0.0.1']
  return createServerCertificates({ name: TWINS_SERVICE, host: `${service}.svc`, aliases }, now)
}

/** Creates a CA, signs the server's certificate with it, and discards the CA's private key. */
export async function createServerCertificates(
  { name, host, aliases = [] }: { name: string; host: string; aliases?: readonly string[] },
  now: number,
): Promise<ServerCertificates> {
  x509.cryptoProvider.set(webcrypto as never)
  const validity = { notBefore: new Date(now - BACKDATED_MS), notAfter: new Date(now + TEN_YEARS_MS) }
  const authorityKeys = await generateKeys()
  const authority = await x509.X509CertificateGenerator.createSelfSigned({
    ...validity,
    name: `CN=${name}-ca`,
    keys: authorityKeys,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(authorityKeys.publicKey),
    ],
  })
  const keys = await generateKeys()
  const certificate = await x509.X509CertificateGenerator.create({
    ...validity,
    subject: `CN=${name}`,
    issuer: authority.subject,
    publicKey: keys.publicKey,
    signingKey: authorityKeys.privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(
        [host, ...aliases].map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value })),
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(authorityKeys.publicKey),
    ],
  })
  const exported = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey)
  return {
    authority: `${authority.toString('pem')}\n`,
    certificate: `${certificate.toString('pem')}\n`,
    key: `${x509.PemConverter.encode(exported, 'PRIVATE KEY')}\n`,
  }
}

/** When `createServerCertificates` made the certificate. */
export function getIssueTime(certificate: string): number {
  return new X509Certificate(certificate).validFromDate.getTime() + BACKDATED_MS
}

function generateKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign', 'verify'])
}
