import { once } from 'node:events'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createTokenIssuer } from '#federation/coordinator/server/token-issuer.ts'
import { TokenExpiredError } from '../shutdown.ts'
import type { Context } from './context.ts'
import { createHubEndpoint } from './hub-endpoint.ts'

it('lets a command finish its reaction to a rejection before an expired token ends the process', async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  onTestFinished(() => void vi.useRealTimers())
  await using dir = await mkdtempDisposable(join(tmpdir(), 'endpoint-'))
  const file = join(dir.path, 'token')
  await writeFile(file, await (await createTokenIssuer('1h')).issue({ namespace: 'a', serviceAccount: 'b' }))
  const shutdown = new AbortController()
  const context = { environment: {}, log: pino({ level: 'silent' }), shutdown } as Context
  const settings = { TRIBUTARY_HUB_ADDRESS: { host: '127.0.0.1', port: 1 }, TRIBUTARY_HUB_CA: 'unused' }
  const reactions: boolean[] = []
  const hub = await createHubEndpoint(settings, file, context, async () => {
    for (let read = 0; read < 10; read++) await hub.readToken()
    reactions.push(shutdown.signal.aborted)
  })
  await hub.readToken()
  vi.setSystemTime(Date.now() + 7_200_000)

  hub.onTokenRejected?.()
  await once(shutdown.signal, 'abort')
  expect(reactions).toEqual([false])
  expect(shutdown.signal.reason).toBeInstanceOf(TokenExpiredError)
})
