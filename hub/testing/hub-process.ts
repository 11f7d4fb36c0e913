// Runs a hub as a child process, for tests that kill it. Takes JSON settings as its argument and prints its port.
import { createPrivateKey } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { flushCompileCache } from 'node:module'
import { Registry } from 'prom-client'
import { createKeyReviewer } from '#federation/coordinator/server/token-keys.ts'
import type { TokenKeys } from '#federation/wire/generated/tributary.ts'
import type { TestCertificate } from '#federation/wire/testing/certificate.ts'
import { runHub } from '../hub.ts'
import { reviewTestToken, TEST_KEYS } from './fakes.ts'
import { MODEL_URI, testOptions } from './harness.ts'

export interface HubProcessSettings {
  readonly directory: string
  readonly port: number
  readonly certificate: TestCertificate
  readonly signingKey: string
  readonly modelFile: string
  readonly tokenKeys: TokenKeys | undefined
  /** The hub's clock runs `speed` times faster than real time, starting at `sinceMs`. */
  readonly time: { readonly sinceMs: number; readonly speed: number }
}

const settings = JSON.parse(process.argv[2] ?? '') as HubProcessSettings
const { directory, certificate, port, tokenKeys, time } = settings
const clock = { now: () => Date.now() }
const ownClock = { now: () => time.sinceMs + (Date.now() - time.sinceMs) * time.speed }
const signed = tokenKeys && createKeyReviewer(() => tokenKeys, clock)
const files = new Map<string, Uint8Array>([[MODEL_URI, await readFile(settings.modelFile)]])
const hub = await runHub({
  ...testOptions({ directory, certificate, files, registry: new Registry() }),
  clock: ownClock,
  signingKey: createPrivateKey(settings.signingKey),
  reviewToken: async (token) => (await reviewTestToken(token)) ?? (await signed?.(token)),
  tokenKeys: async () => Promise.resolve(tokenKeys ?? TEST_KEYS),
  port,
})
// Flush now, because a killed process does not write its compile cache.
flushCompileCache()
process.stdout.write(`${hub.port}\n`)
