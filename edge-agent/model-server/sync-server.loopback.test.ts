import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { expect, it } from 'vitest'

import { startSyncServer } from './sync-server.ts'
import { getSocketPath } from './sync-protocol.ts'
import type { ServerContext } from './install/shadow-models.ts'

it('keeps the server running when the socket cannot be created', async () => {
  const stateFolder = await mkdtemp(join(tmpdir(), 'hand-over-'))
  await mkdir(getSocketPath(stateFolder))
  const stop = new AbortController()
  const stopReason = new Error('stopped by test')
  const log = pino({}, { write: () => stop.abort(stopReason) })
  const starting = startSyncServer({ log } as unknown as ServerContext, { stateFolder, signal: stop.signal })
  await expect(starting).rejects.toBe(stopReason)
  await rm(stateFolder, { recursive: true })
})
