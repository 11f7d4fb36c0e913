import { join } from 'node:path'

import { pino } from 'pino'
import { expect, it } from 'vitest'

import { ReconnectingClient } from './reconnecting-client.ts'

class Client extends ReconnectingClient {
  protected connectOnce(): Promise<string> {
    return Promise.resolve('closed')
  }
}

it('names the keys that a Secret may have', async () => {
  const stop = new AbortController()
  const write = () => {
    stop.abort(new Error('the first attempt is logged'))
  }
  const secretFolder = join(import.meta.dirname, 'missing')
  const client = new Client({ address: 'camera', secretFolder, log: pino({}, { write }), random: () => 0 })
  await expect(client.run(stop.signal)).rejects.toThrow()
  expect(client.problem).toEqual({
    reason: 'SecretNotFound',
    message:
      'camera: its Secret is missing or has none of the expected keys: username, password, ca.crt, tls.crt, tls.key',
  })
})
