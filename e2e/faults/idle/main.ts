/*
 * Counts the API writes of an idle installation that has objects in every long-lived state.
 * Usage: node e2e/faults/idle/main.ts [--out FILE] [--minutes N (default 10)]
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { report, row } from '#build/report/rows.ts'
import { createKubectl } from '#crds/testing/cluster.ts'
import type { Kubectl } from '#crds/testing/cluster.ts'
import { startApiServer } from '#e2e/cluster/api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { listOperatorWrites } from '#e2e/product/idle.ts'
import { startInstall } from './install.ts'
import type { Install } from './install.ts'
import { heartbeat, manifests, NODES } from './objects.ts'

const { values } = parseArgs({
  options: { out: { type: 'string' }, minutes: { type: 'string', default: '10' } },
})
const minutes = Number(values.minutes)

/** The measurement starts once there has been no API write for this long. */
const QUIET_MS = 40_000

const server = await startApiServer()
const kubectl = createKubectl(server)
let install: Install | undefined
try {
  install = await startInstall(server, kubectl)
  for (const manifest of manifests(
    readFileSync(join(import.meta.dirname, '../../../examples/digits/model.onnx')),
  ))
    await kubectl(['apply', '--server-side', '--filename=-'], manifest)
  await watchIdle(server, install)
} finally {
  await install?.stop()
  await server.stop()
}

async function watchIdle(api: ApiServer, running: Install): Promise<void> {
  await sendHeartbeats(kubectl)
  await waitForPhases(kubectl, {
    running: 'Training',
    waiting: 'Waiting',
    suspended: 'Suspended',
    failed: 'Failed',
  })
  await markPodsRunning(kubectl)
  const before = await waitUntilQuiet(api)
  const ends = performance.now() + minutes * 60_000
  const half = performance.now() + minutes * 30_000
  let isRestarted = false
  while (performance.now() < ends) {
    await sendHeartbeats(kubectl)
    await sleep(10_000)
    if (isRestarted || performance.now() < half) continue
    await running.restart('operator')
    isRestarted = true
  }
  const ended = running.ended()
  if (ended.length > 0) throw new Error(`${ended.join(' and ')} exited while idle`)
  const writes = (await listOperatorWrites(api)).slice(before)
  await waitForPhases(kubectl, {
    running: 'Training',
    waiting: 'Waiting',
    suspended: 'Suspended',
    failed: 'Failed',
  })
  report({
    rows: [
      row({
        name: `writes in ${minutes} idle minutes`,
        value: writes.length,
        goal: 0,
        unit: 'writes',
        direction: 'atMost',
        note: [`${before} writes before the installation settled`, ...writes.slice(0, 5)].join('; '),
      }),
    ],
  })
}

/** Waits until writes stop, and returns the number of writes so far. */
async function waitUntilQuiet(api: ApiServer): Promise<number> {
  let count = (await listOperatorWrites(api)).length
  let since = performance.now()
  return waitFor({ what: 'writes to stop', timeoutMs: 300_000, intervalMs: 2_000 }, async () => {
    const now = (await listOperatorWrites(api)).length
    if (now !== count) since = performance.now()
    count = now
    return performance.now() - since > QUIET_MS ? count : undefined
  })
}

async function sendHeartbeats(run: Kubectl): Promise<void> {
  for (const node of NODES) {
    const patch = JSON.stringify(heartbeat(new Date().toISOString().replace(/\.\d+Z$/, 'Z')))
    await run(['patch', 'node', node, '--subresource=status', '--type=merge', `--patch=${patch}`])
  }
}

async function waitForPhases(run: Kubectl, expected: Record<string, string>): Promise<void> {
  await waitFor({ what: `phases ${JSON.stringify(expected)}`, timeoutMs: 120_000 }, async () => {
    const text = await run(['get', 'federatedrounds', '--namespace=city', '--output=json'])
    const { items } = JSON.parse(text) as {
      items: { metadata: { name: string }; status?: { phase?: string } }[]
    }
    const found = Object.fromEntries(
      items.map(({ metadata, status }) => [metadata.name, status?.phase ?? '']),
    )
    for (const [name, phase] of Object.entries(expected))
      if (found[name] !== phase) throw new Error(`${name} is ${found[name] ?? 'missing'}`)
    return true
  })
}

/** Sets the pods' phase to Running, as their kubelets would. */
async function markPodsRunning(run: Kubectl): Promise<void> {
  await waitFor({ what: 'three pods', timeoutMs: 60_000 }, async () => {
    const text = await run(['get', 'pods', '--namespace=city', '--output=name'])
    const names = text.split('\n').filter((line) => line !== '')
    if (names.length !== NODES.length) throw new Error(`found ${names.length} pods`)
    for (const name of names) {
      const patch = JSON.stringify({ status: { phase: 'Running' } })
      await run([
        'patch',
        name,
        '--namespace=city',
        '--subresource=status',
        '--type=merge',
        `--patch=${patch}`,
      ])
    }
    return true
  })
}
