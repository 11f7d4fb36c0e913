// Runs an edge controller in its own process, for tests that kill it. Equivalent to the `aggregate` command with test
// addresses, tokens and backoff. Takes its settings as one JSON argument and logs to stdout.
import { RELEASE } from '#federation/releases.ts'
import { mkdir } from 'node:fs/promises'
import { flushCompileCache } from 'node:module'

import { pino } from 'pino'

import { loadKernels } from '#kernels/native-kernels.ts'
import type { BackoffOptions } from '#util/backoff.ts'

import { runAggregation } from '../aggregator/aggregator.ts'
import { withExclusiveDir } from '../state-dir/exclusive.ts'

export interface ControllerProcessSettings {
  readonly hub: { readonly host: string; readonly port: number; readonly authority: string }
  readonly token: string
  readonly campaign: string
  readonly zone: string
  /** The advertised address. The process always listens on 127.0.0.1. */
  readonly nodeAddress: string
  readonly port: number
  readonly stateFolder: string
  readonly backoff?: BackoffOptions | undefined
}

const settings = JSON.parse(process.argv[2] ?? '') as ControllerProcessSettings
const { hub, token, stateFolder, ...own } = settings
const log = pino()
const { signal } = new AbortController()
await mkdir(stateFolder, { recursive: true })
// Flush now, because a killed process never writes its compile cache.
flushCompileCache()
const outcome = await withExclusiveDir(
  stateFolder,
  { log, signal, now: Date.now },
  async () =>
    await runAggregation({
      ...own,
      stateFolder,
      host: '127.0.0.1',
      softwareVersion: RELEASE,
      log,
      signal,
      hub: { ...hub, readToken: async () => await Promise.resolve(token) },
      kernels: loadKernels().kernels,
      clock: { now: Date.now },
      random: Math.random,
    }),
)
log.info({ outcome }, 'finished')
process.exit(0)
