// Calls the API server with an administrator's kubeconfig. Polls and large tables of cases use this instead of kubectl,
// whose start costs far more processor time than the request.
import { readFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'
import { parse } from 'yaml'

const TIMEOUT_MS = 60_000

/** Both providers embed the credentials of one user. */
interface Kubeconfig {
  clusters: [{ cluster: { server: string; 'certificate-authority-data': string } }]
  users: [{ user: Record<'client-certificate-data' | 'client-key-data', string> }]
}

/** Creates `object` if it is given. Otherwise reads, and returns undefined if nothing is there. */
export async function callApi<T>(kubeconfig: string, path: string, object?: object): Promise<T | undefined> {
  const { clusters, users } = parse(await readFile(kubeconfig, 'utf8')) as Kubeconfig
  const [{ cluster }] = clusters
  const [{ user }] = users
  const options = {
    ca: Buffer.from(cluster['certificate-authority-data'], 'base64'),
    cert: Buffer.from(user['client-certificate-data'], 'base64'),
    key: Buffer.from(user['client-key-data'], 'base64'),
    method: object ? 'POST' : 'GET',
    headers: { 'content-type': 'application/json' },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(new URL(path, cluster.server), options, resolve).on('error', reject).end(JSON.stringify(object))
  })
  const { statusCode = 0 } = response
  const body = await text(response)
  if (statusCode === 404 && !object) return undefined
  if (statusCode >= 300) throw new Error((JSON.parse(body) as { message: string }).message)
  return JSON.parse(body) as T
}
