// Runs pods as processes, using a scripted program that exits with preset codes.
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createTokenIssuer } from '#federation/coordinator/server/token-issuer.ts'
import { createKeyReviewer } from '#federation/coordinator/server/token-keys.ts'
import { pinToNode } from '#operator/federated-round/training-pod/training-pod.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { nodes, pods, type Pod } from '#operator/kube/resources.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { toNodeView, toPodView } from '#operator/runtime/views.ts'
import { createClock } from '#util/clock.ts'
import { createLocalKubeClient } from '../kube/client.ts'
import { ObjectStore } from '../kube/store.ts'
import { getDiskDir, LocalNodes } from './nodes.ts'

const PROGRAM = fileURLToPath(new URL('../testing/scripted-pod.mjs', import.meta.url))
const REF = { namespace: 'default', name: 'train-a' }

/** Returns a clock whose timers fire immediately and record their requested delays. */
function createInstantClock(delays: number[]) {
  const clock = createClock({ now: Date.now, monotonic: () => performance.now() })
  const after = (delayMs: number, callback: () => void): (() => void) => {
    delays.push(delayMs)
    return clock.after(0, callback)
  }
  return { ...clock, after }
}

let root: string
let work: string
let client: KubeClient
let local: LocalNodes
let waited: number[]
const issuer = await createTokenIssuer()

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'tributary-pods-'))
  work = join(getDiskDir(root, 'a'), 'campaigns/1')
  mkdirSync(work, { recursive: true })
  waited = []
  const harness = createHarness()
  const store = new ObjectStore({ clock: harness.clock, newUid: () => randomUUID() })
  client = createLocalKubeClient(store)
  const program = [process.execPath, PROGRAM]
  // Only the restart backoff is accelerated; the watch uses the normal clock.
  local = new LocalNodes({
    ...harness,
    client,
    issuer,
    root,
    program,
    environment: {},
    restartClock: createInstantClock(waited),
  })
})
afterEach(async () => {
  await local.stop()
  rmSync(root, { recursive: true })
})

async function create(restartPolicy: 'OnFailure' | 'Always' = 'OnFailure'): Promise<void> {
  await client.create(pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: REF,
    spec: {
      restartPolicy,
      affinity: pinToNode('a'),
      containers: [
        {
          name: 'train',
          image: '',
          volumeMounts: [
            { name: 'work', mountPath: '/work' },
            { name: 'token', mountPath: '/var/run/secrets/tributary' },
          ],
        },
      ],
      volumes: [
        { name: 'work', hostPath: { path: '/campaigns/1' } },
        { name: 'token', projected: { sources: [] } },
      ],
    },
  })
}
const current = async (): Promise<Pod | undefined> => await client.get(pods, REF)

describe('LocalNodes', () => {
  it('runs a pod on its target node with a token bound to that pod and node', async () => {
    await create()
    await expect.poll(() => existsSync(join(work, 'running'))).toBe(true)
    expect(toPodView((await current())!)).toMatchObject({ node: 'a', isBound: true, phase: 'Running' })
    const review = createKeyReviewer(() => issuer.keys, { now: Date.now })
    const identity = await review(readFileSync(join(work, 'running'), 'utf8'))
    expect(identity).toMatchObject({ namespace: 'default', podName: 'train-a', nodeName: 'a' })
  })

  it('marks a pod as Succeeded when its process exits with 0', async () => {
    writeFileSync(join(work, 'steps'), '0')
    await create()
    await expect.poll(async () => (await current())?.status?.phase).toBe('Succeeded')
  })

  it('restarts a failing pod with backoff and reports its termination message', async () => {
    writeFileSync(join(work, 'steps'), '1 first\n1 second\n1 third')
    await create()
    await expect.poll(() => existsSync(join(work, 'running'))).toBe(true)
    expect(waited).toEqual([0, 10_000, 20_000])
    const status = (await current())?.status?.containerStatuses?.[0]
    expect(status).toMatchObject({
      restartCount: 3,
      lastState: { terminated: { exitCode: 1, reason: 'Error', message: 'third' } },
    })
  })

  it('starts no pod on a node that is off, and restarts its pods when it is back', async () => {
    const getReady = async () => toNodeView((await client.get(nodes, { name: 'a' }))!).ready
    const running = join(work, 'running')
    await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a' } })
    await local.switchOff('a')
    await create()
    expect(await getReady()).toBe('Unknown')
    expect((await current())?.status?.phase).toBe('Pending')
    await local.switchOn('a')
    await expect.poll(() => existsSync(running)).toBe(true)
    await local.switchOff('a')
    rmSync(running)
    expect((await current())?.status?.phase).toBe('Running')
    await local.switchOn('a')
    await expect.poll(() => existsSync(running)).toBe(true)
    expect(await getReady()).toBe('True')
  })

  it('stops the process and removes the pod when the pod is deleted', async () => {
    await create('Always')
    await expect.poll(() => existsSync(join(work, 'running'))).toBe(true)
    await client.delete(pods, REF)
    await expect.poll(current).toBeUndefined()
  })
})
