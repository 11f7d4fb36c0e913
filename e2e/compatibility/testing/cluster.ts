// Fakes the Kubernetes cluster that a test installation needs: keys, a certificate, tokens and an API server.
import { generateKeyPairSync } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { type TestIssuer, testIssuer } from '#federation/coordinator/testing/issuer.ts'
import { type TestCertificate, testCertificate } from '#federation/wire/testing/certificate.ts'

import { type ClusterApi, startClusterApi } from './api-server.ts'

const MODEL_FILE = new URL('../../../training/testdata/regression.onnx', import.meta.url)

export interface Cluster {
  /** Directory that replaces all mounted Secrets. */
  readonly secrets: string
  readonly issuer: TestIssuer
  readonly certificate: TestCertificate
  readonly api: ClusterApi
  /** The public key, in PEM. */
  readonly signingKey: string
}

export async function startCluster(secrets: string): Promise<Cluster> {
  const [issuer, certificate] = await Promise.all([testIssuer(), testCertificate()])
  const { publicKey, privateKey } = generateKeyPairSync('ed25519', {
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  })
  await writeFile(join(secrets, 'signing.key'), privateKey)
  await writeFile(join(secrets, 'tls.key'), certificate.key)
  await writeFile(join(secrets, 'tls.crt'), certificate.certificate)
  const api = await startClusterApi(join(secrets, 'kubeconfig'), issuer)
  api.addModel('model', await readFile(MODEL_FILE))
  return { secrets, issuer, certificate, api, signingKey: publicKey }
}
