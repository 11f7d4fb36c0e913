// Bridges CoAP devices and an MQTT broker. Polls each resource and publishes its value to coap/<name>. Messages on
// coap/<name>/set are sent to the resource as PUT requests. Polling continues if a device does not respond.
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'

import { Agent, type IncomingMessage } from 'coap'
import { connectAsync } from 'mqtt'

export interface BridgeOptions {
  readonly broker: string
  /** Resource URLs by name, such as coap://192.0.2.31/pressure. */
  readonly resources: ReadonlyMap<string, URL>
  readonly intervalMs: number
  readonly signal: AbortSignal
}

/** Runs until the signal aborts. Rejects if the broker is unreachable at startup. */
export async function runBridge({ broker, resources, intervalMs, signal }: BridgeOptions): Promise<void> {
  const client = await connectAsync(broker)
  const report = (error: unknown) => process.stderr.write(`${String(error)}\n`)
  client.on('error', report)
  client.on('message', (topic, payload) => {
    const resource = resources.get(topic.split('/')[1] ?? '')
    if (resource) sendRequest(resource, payload).catch(report)
  })
  await client.subscribeAsync('coap/+/set', { qos: 1 })
  const publish = async (name: string, resource: URL) => {
    await client.publishAsync(`coap/${name}`, await sendRequest(resource))
  }
  while (!signal.aborted) {
    const polls = [...resources].map(async (each) => await publish(...each).catch(report))
    await Promise.race([Promise.all(polls), once(signal, 'abort')])
    await delay(intervalMs, undefined, { signal }).catch(() => {})
  }
  await client.endAsync(true)
}

/** Sends a PUT if `payload` is given, otherwise a GET. */
async function sendRequest({ hostname, port, pathname, href }: URL, payload?: Buffer): Promise<Buffer> {
  const host = hostname.replace(/^\[(.+)\]$/, '$1')
  // Use one agent per request: a shared agent closes its socket when its other requests finish.
  const agent = new Agent({ type: host.includes(':') ? 'udp6' : 'udp4' })
  const method = payload ? 'PUT' : 'GET'
  const request = agent.request({ hostname: host, port: Number(port || 5683), pathname, method })
  request.end(payload)
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  if (response.code.startsWith('2.')) return response.payload
  throw new Error(`${method} ${href}: ${response.code}`)
}
