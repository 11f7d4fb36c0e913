// Creates a test cluster's CA and issues server and user certificates.
// Kubernetes reads a client certificate's common name as the user and its organizations as the groups.
import 'reflect-metadata'
import { generateKeyPairSync, webcrypto } from 'node:crypto'
import * as x509 from '@peculiar/x509'

export interface PemPair {
  readonly certificate: string
  readonly key: string
}

export interface ServerNames {
  readonly dns: readonly string[]
  readonly addresses: readonly string[]
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

export class CertificateAuthority {
  readonly certificate: string
  readonly keyPem: string
  readonly #keys: webcrypto.CryptoKeyPair

  private constructor(certificate: string, keyPem: string, keys: webcrypto.CryptoKeyPair) {
    this.certificate = certificate
    this.keyPem = keyPem
    this.#keys = keys
  }

  static async create(commonName: string): Promise<CertificateAuthority> {
    const keys = await generateKeys()
    const certificate = await x509.X509CertificateGenerator.createSelfSigned({
      name: [{ CN: [commonName] }],
      keys,
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(true, undefined, true),
        new x509.KeyUsagesExtension(
          x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.digitalSignature,
          true,
        ),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      ],
    })
    return new CertificateAuthority(certificate.toString('pem'), await privateKeyPem(keys.privateKey), keys)
  }

  async user(name: string, groups: readonly string[]): Promise<PemPair> {
    return this.#issue(name, groups, [new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth])])
  }

  async server(name: string, names: ServerNames): Promise<PemPair> {
    return this.#issue(
      name,
      [],
      [
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        new x509.SubjectAlternativeNameExtension([
          ...names.dns.map((value) => ({ type: 'dns' as const, value })),
          ...names.addresses.map((value) => ({ type: 'ip' as const, value })),
        ]),
      ],
    )
  }

  async #issue(name: string, groups: readonly string[], extensions: x509.Extension[]): Promise<PemPair> {
    const keys = await generateKeys()
    const certificate = await x509.X509CertificateGenerator.create({
      subject: [...groups.map((group) => ({ O: [group] })), { CN: [name] }],
      issuer: new x509.X509Certificate(this.certificate).subjectName.toJSON(),
      publicKey: keys.publicKey,
      signingKey: this.#keys.privateKey,
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        await x509.AuthorityKeyIdentifierExtension.create(this.#keys.publicKey),
        ...extensions,
      ],
    })
    return { certificate: certificate.toString('pem'), key: await privateKeyPem(keys.privateKey) }
  }
}

/** Generates the key that signs service account tokens. Kubernetes derives the public key from it. */
export function generateServiceAccountKey(): string {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'sec1', format: 'pem' })
}

async function generateKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])
}

async function privateKeyPem(key: webcrypto.CryptoKey): Promise<string> {
  return x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', key), 'PRIVATE KEY')
}
