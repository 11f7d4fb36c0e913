// Reads from the API server with an administrator's kubeconfig. Polls use this function instead of kubectl, whose
// start costs more processor time than the pods that a test waits for.
import { readFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { text } from 'node:stream/consumers'
import { parse } from 'yaml'

const TIMEOUT_MS = 60_000

/** Both providers embed the credentials of one user. */
interface Kubeconfig {
  clusters: [{ cluster: { server: string; 'certificate-authority-data': string } }]
  users: [{ user: Record<'client-certificate-data' | 'client-key-data', string> }]
}

/** Returns undefined if the object does not exist. */
export async function readApi<T>(kubeconfig: string, path: string): Promise<T | undefined> {
  const { clusters, users } = parse(await readFile(kubeconfig, 'utf8')) as Kubeconfig
  const [[{ cluster }], [{ user }]] = [clusters, users]
  const options = {
    ca: Buffer.from(cluster['certificate-authority-data'], 'base64'),
    cert: Buffer.from(user['client-certificate-data'], 'base64'),
    key: Buffer.from(user['client-key-data'], 'base64'),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(new URL(path, cluster.server), options, resolve).on('error', reject)
  })
  const body = await text(response)
  if (response.statusCode === 404) return undefined
  if (response.statusCode !== 200) throw new Error(`GET ${path}: status ${response.statusCode}: ${body}`)
  return JSON.parse(body) as T
}
