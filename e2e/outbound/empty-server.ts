// Stands in for a registry or a bucket, and responds 404 to every request.
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

export interface EmptyServer {
  readonly address: string
  wasCalled(): boolean
  close(): void
}

export async function startEmptyServer(): Promise<EmptyServer> {
  let wasCalled = false
  const server = createServer((_request, response) => {
    wasCalled = true
    response.writeHead(404).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return { address, wasCalled: () => wasCalled, close: () => void server.close() }
}
