// Sends inference requests to agents over new and over keep-alive connections. No request is retried.
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const PAUSE_MS = 25
const TIMEOUT_MS = 60_000
const PIXELS = 784

export interface RequestCounts {
  sent: number
  readonly failures: string[]
}

/** Runs `work` with two clients for each URL, which names the digits model on an agent. */
export async function withRequests(
  urls: readonly string[],
  work: (counts: RequestCounts) => Promise<unknown>,
): Promise<RequestCounts> {
  const { inputs } = (await (await fetch(urls[0] ?? '')).json()) as { inputs: { shape: number[] }[] }
  const data = Array.from({ length: PIXELS }, () => 0)
  const body = JSON.stringify({
    inputs: inputs.map((input) => ({ ...input, shape: input.shape.with(0, 1), data })),
  })
  const counts: RequestCounts = { sent: 0, failures: [] }
  const done = new AbortController()
  const runClient = async (url: string, keepAlive: boolean) => {
    const agent = new Agent({ keepAlive })
    while (!done.signal.aborted) {
      counts.sent++
      await post(`${url}/infer`, body, agent).catch((error: unknown) =>
        counts.failures.push(`${keepAlive ? 'keep-alive' : 'new'} connection: ${String(error)}`),
      )
      await sleep(PAUSE_MS)
    }
    agent.destroy()
  }
  const clients = urls.flatMap((url) => [runClient(url, true), runClient(url, false)])
  try {
    await work(counts)
  } finally {
    done.abort()
    await Promise.all(clients)
  }
  return counts
}

async function post(url: string, body: string, agent: Agent): Promise<void> {
  const outgoing = request(url, { method: 'POST', agent, signal: AbortSignal.timeout(TIMEOUT_MS) })
  // Errors after the response has started surface when its body is read.
  outgoing.on('error', () => undefined)
  const [response] = (await once(outgoing.end(body), 'response')) as [IncomingMessage]
  const answer = await text(response)
  if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${answer}`)
}
