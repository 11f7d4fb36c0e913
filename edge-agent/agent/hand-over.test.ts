import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { expect, it } from 'vitest'

import { takeWishes } from './hand-over.ts'
import { socketOf } from './messages.ts'
import type { ServingContext } from './companions.ts'

it('keeps the server running when the socket cannot be created', async () => {
  const stateFolder = await mkdtemp(join(tmpdir(), 'hand-over-'))
  await mkdir(socketOf(stateFolder))
  const ending = new AbortController()
  const told = new Error('stopped by test')
  const log = pino({}, { write: () => ending.abort(told) })
  const taking = takeWishes({ log } as unknown as ServingContext, { stateFolder, signal: ending.signal })
  await expect(taking).rejects.toBe(told)
  await rm(stateFolder, { recursive: true })
})
