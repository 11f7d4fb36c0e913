import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { RequestOptions } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { loadLastingConnection } from './connection.ts'

function buildConfig({ token = 'old', server = 'https://plant.example', current = 'plant' }): string {
  return JSON.stringify({
    'current-context': current,
    clusters: [{ name: 'plant', cluster: { server } }],
    users: [
      { name: 'plant', user: { token } },
      { name: 'admin', user: { token: 'admin' } },
    ],
    contexts: ['plant', 'admin'].map((name) => ({ name, context: { cluster: 'plant', user: name } })),
  })
}

it.each([
  ['takes a new token', buildConfig({ token: 'new' }), 'new'],
  ['stays in its context', buildConfig({ token: 'new', current: 'admin' }), 'new'],
  [
    'ignores credentials for another server',
    buildConfig({ token: 'new', server: 'https://b.example' }),
    'old',
  ],
  ['survives a half-written file', '{"users": [', 'old'],
])('a reload %s, and keeps impersonating', async (_, rewritten, token) => {
  const folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const kubeconfig = join(folder, 'config')
  writeFileSync(kubeconfig, buildConfig({}))
  const { config, reload } = loadLastingConnection({ kubeconfig, as: 'vera' }, () => 0)
  writeFileSync(kubeconfig, rewritten)
  reload()
  const request: RequestOptions = {}
  await config.applyToHTTPSOptions(request)
  expect(request.headers).toEqual({ Authorization: `Bearer ${token}`, 'Impersonate-User': 'vera' })
})
