// Reads the API server's clock. On a laptop whose clock is wrong, a healthy lease would look expired.
import type { Transport } from '#operator/kube/transport.ts'

/** Unix milliseconds, or undefined if the request fails. */
export async function readServerTime(transport: Transport, timeoutMs: number): Promise<number | undefined> {
  const response = await transport
    .stream({ method: 'GET', path: '/version', timeoutMs })
    .catch(() => undefined)
  return Date.parse(response?.resume().headers.date ?? '') || undefined
}
