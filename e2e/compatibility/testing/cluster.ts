// Fakes the Kubernetes cluster that a test installation needs: keys, a certificate, tokens and an API server.
import { generateKeyPairSync } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { type TestIssuer, testIssuer } from '#federation/coordinator/testing/issuer.ts'
import { type TestCertificate, testCertificate } from '#federation/wire/testing/certificate.ts'
import { createControlClient } from '#operator/hub-client/hub-client.ts'

import { type ClusterApi, startClusterApi } from './api-server.ts'

export const SYSTEM = 'tributary-system'
/** The limit of a call or a wait. The tests do not retry, so the operator's 10 s would fail on a stalled machine. */
export const TIMEOUT_MS = 300_000

const MODEL_FILE = new URL('../../../libraries/training/testdata/regression.onnx', import.meta.url)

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

/** Always uses the current client code, regardless of the hub's release. */
export function connectAsOperator(
  { issuer, certificate }: Cluster,
  port: number,
): ReturnType<typeof createControlClient> {
  const pod = { node: 'cloud', pod: 'operator', namespace: SYSTEM, serviceAccount: 'tributary-operator' }
  const readToken = async (): Promise<string> => await issuer.token(pod)
  const endpoint = { host: '127.0.0.1', port, authority: certificate.authority, readToken }
  const options = { endpoint, random: () => 0, onStreamError: () => undefined, timeoutMs: TIMEOUT_MS }
  return createControlClient(options, () => Date.now())
}
