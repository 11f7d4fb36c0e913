import { once } from 'node:events'
import { mkdtempDisposable } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { getSocketPath } from '../model-server/sync-protocol.ts'
import { ServerClient } from './server-client.ts'

const keys = { signingKeys: [], signers: [] }

it.each([
  [{ release: '0.9.1', keys }, '0.9.1'],
  [{ keys }, '0.6.0'],
  [{}, ''],
])('takes a server that reports %j for release %j', async (report, release) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-sync-'))
  await using server = createServer((_, response) => response.end(JSON.stringify({ ...report, models: [] })))
  await once(server.listen(getSocketPath(folder.path)), 'listening')
  const log = pino({ level: 'silent' })
  const client = new ServerClient({ stateFolder: folder.path, download: () => Promise.resolve(''), log })
  await client.ready(new AbortController().signal)
  expect(client.getRelease()).toBe(release)
  await client.report()
  expect(client.getRelease()).toBe(release)
})
