// Between devices that speak CoAP and an MQTT broker. What a resource holds is published to coap/<name>; what comes to coap/<name>/set is
// put there. A device that does not answer is asked again.
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'

import { Agent, type IncomingMessage } from 'coap'
import { connectAsync } from 'mqtt'

export interface BridgeOptions {
  readonly broker: string
  /** Addresses by names, such as coap://192.0.2.31/pressure. */
  readonly resources: ReadonlyMap<string, URL>
  /** So often each is asked. */
  readonly everyMs: number
  readonly signal: AbortSignal
}

/** Ends with the signal. Rejects when the broker is away at the start. */
export async function runBridge({ broker, resources, everyMs, signal }: BridgeOptions): Promise<void> {
  const client = await connectAsync(broker)
  const report = (error: unknown) => process.stderr.write(`${String(error)}\n`)
  client.on('error', report)
  client.on('message', (topic, payload) => {
    const resource = resources.get(topic.split('/')[1] ?? '')
    if (resource) ask(resource, payload).catch(report)
  })
  await client.subscribeAsync('coap/+/set', { qos: 1 })
  const publish = async (name: string, resource: URL) => {
    await client.publishAsync(`coap/${name}`, await ask(resource))
  }
  while (!signal.aborted) {
    const asked = [...resources].map(async (each) => await publish(...each).catch(report))
    await Promise.race([Promise.all(asked), once(signal, 'abort')])
    await delay(everyMs, undefined, { signal }).catch(() => {})
  }
  await client.endAsync(true)
}

/** @param payload is put there, if there is one */
async function ask({ hostname, port, pathname, href }: URL, payload?: Buffer): Promise<Buffer> {
  const host = hostname.replace(/^\[(.+)\]$/, '$1')
  // An agent of its own: one that others use closes its socket when they have done.
  const agent = new Agent({ type: host.includes(':') ? 'udp6' : 'udp4' })
  const method = payload ? 'PUT' : 'GET'
  const request = agent.request({ hostname: host, port: Number(port || 5683), pathname, method })
  request.end(payload)
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  if (response.code.startsWith('2.')) return response.payload
  throw new Error(`${method} ${href}: ${response.code}`)
}
