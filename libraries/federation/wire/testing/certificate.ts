// Test certificates: a CA-signed certificate for the hub, and a self-signed one for an edge controller.
import 'reflect-metadata'
import { randomUUID, webcrypto } from 'node:crypto'
import { isIP } from 'node:net'

import {
  BasicConstraintsExtension,
  SubjectAlternativeNameExtension,
  X509CertificateGenerator,
} from '@peculiar/x509'

import { CONTROLLER_SERVER_NAME, HUB_SERVER_NAME } from '../protocol.ts'

export interface TestCertificate {
  readonly authority: string
  readonly certificate: string
  readonly key: string
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const VALIDITY = {
  notBefore: new Date('2020-01-01'),
  notAfter: new Date('2100-01-01'),
  signingAlgorithm: ALGORITHM,
}

export async function testCertificate(serverName: string = HUB_SERVER_NAME): Promise<TestCertificate> {
  const authorityKeys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
  const serverKeys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
  const authority = await X509CertificateGenerator.createSelfSigned({
    ...VALIDITY,
    name: toUniqueName('authority of a test'),
    keys: authorityKeys,
    extensions: [new BasicConstraintsExtension(true, undefined, true)],
  })
  const certificate = await X509CertificateGenerator.create({
    ...VALIDITY,
    subject: `CN=${serverName}`,
    issuer: authority.subject,
    signingKey: authorityKeys.privateKey,
    publicKey: serverKeys.publicKey,
    extensions: [
      new SubjectAlternativeNameExtension([{ type: isIP(serverName) ? 'ip' : 'dns', value: serverName }]),
    ],
  })
  return {
    authority: authority.toString('pem'),
    certificate: certificate.toString('pem'),
    key: await toPem(serverKeys.privateKey),
  }
}

/** The certificate is its own CA. */
export async function selfSignedCertificate(
  serverName: string = CONTROLLER_SERVER_NAME,
): Promise<TestCertificate> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
  const certificate = await X509CertificateGenerator.createSelfSigned({
    ...VALIDITY,
    name: toUniqueName(serverName),
    keys,
    extensions: [
      new SubjectAlternativeNameExtension([{ type: isIP(serverName) ? 'ip' : 'dns', value: serverName }]),
    ],
  })
  const pem = certificate.toString('pem')
  return { authority: pem, certificate: pem, key: await toPem(keys.privateKey) }
}

/** Test files share a process and its trusted CAs, and OpenSSL tries only one of several CAs with the same name. */
function toUniqueName(commonName: string): string {
  return `CN=${commonName}, OU=${randomUUID()}`
}

async function toPem(privateKey: webcrypto.CryptoKey): Promise<string> {
  const key = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', privateKey))
  const lines = key.toString('base64').replace(/(.{64})/g, '$1\n')
  return `-----BEGIN PRIVATE KEY-----\n${lines}\n-----END PRIVATE KEY-----\n`
}
