// Keeps the hub's requests on the servers that the installation names.
import { Readable } from 'node:stream'
import type { Fetch, Send } from '#federation/storage/http/client.ts'
import { ExportError } from './exported-version.ts'

/** The hub reads only small responses from a destination, so they can be buffered. */
export function restrict(send: Send, isAllowed: (url: string) => boolean, remedy: string): Fetch {
  return async (url, request) => {
    if (!isAllowed(url))
      throw new ExportError(
        'CredentialsMissing',
        `the server directs the hub to ${new URL(url).origin}: ${remedy}`,
      )
    const response = await send(url, request)
    return { ...response, url, body: Readable.from([response.body]) }
  }
}
