import { afterEach, describe, expect, it } from 'vitest'
import { startHealthServer } from '#federation/coordinator/server/health.ts'
import type { HealthServer } from '#federation/coordinator/server/health.ts'
import { createHarness } from './testing/harness.ts'

describe('health server', () => {
  let server: HealthServer | undefined
  let problem: string | undefined

  const request = async (path: string, method = 'GET'): Promise<{ status: number; text: string }> => {
    const { registry, metrics } = createHarness()
    metrics.leader.set(1)
    server ??= await startHealthServer({
      port: 0,
      host: '127.0.0.1',
      registry,
      live: { loop: () => undefined },
      ready: {
        cache: () => problem,
        strict: () => {
          if (problem) throw new Error('thrown')
          return undefined
        },
      },
    })
    const response = await fetch(`http://127.0.0.1:${String(server.port)}${path}`, { method })
    return { status: response.status, text: await response.text() }
  }
  afterEach(async () => {
    await server?.close()
    server = undefined
    problem = undefined
  })

  it('reports healthy and ready when every check passes', async () => {
    expect(await request('/healthz')).toEqual({ status: 200, text: '[+] loop\nok\n' })
    expect(await request('/readyz?verbose')).toEqual({ status: 200, text: '[+] cache\n[+] strict\nok\n' })
  })

  it('lists the failing readiness checks but still reports healthy', async () => {
    problem = 'nodes are not listed yet'
    expect(await request('/readyz')).toEqual({
      status: 503,
      text: '[-] cache: nodes are not listed yet\n[-] strict: thrown\nfailed\n',
    })
    expect((await request('/healthz')).status).toBe(200)
  })

  it('serves Prometheus metrics', async () => {
    expect((await request('/metrics')).text).toContain('tributary_leader 1')
  })

  it('rejects unknown paths and POST, but allows HEAD', async () => {
    expect((await request('/')).status).toBe(404)
    expect((await request('/healthz', 'POST')).status).toBe(405)
    expect(await request('/healthz', 'HEAD')).toEqual({ status: 200, text: '' })
  })

  it('fails to start if its port is in use', async () => {
    await request('/healthz')
    const { registry } = createHarness()
    const second = startHealthServer({ port: server?.port ?? 0, host: '127.0.0.1', registry })
    await expect(second).rejects.toThrow(/EADDRINUSE/)
  })
})
