import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createClock } from '#util/clock.ts'
import type { Pod } from '#operator/kube/resources.ts'
import type { StartedProcess } from '#util/process/container-process.ts'
import { PodProcess } from './pod-process.ts'

/** The sidecar's first `crashes` processes exit at once. Later ones run until they get a signal. */
function startPod(script: string, crashes: number) {
  const podDir = mkdtempSync(join(tmpdir(), 'tributary-pod-'))
  const statuses = [] as Pod['status'][]
  const signals = [] as string[]
  let starts = 0
  const start = (): StartedProcess => {
    const { promise, resolve } = Promise.withResolvers<Awaited<StartedProcess['exited']>>()
    if (starts++ < crashes) resolve({ exitCode: 3, message: '' })
    const kill = (signal: string): void => {
      signals.push(signal)
      resolve({ exitCode: 143, message: '' })
    }
    return { exited: promise, kill }
  }
  const spec = { restartPolicy: 'OnFailure' as const, containers: [{ name: 'train', image: '' }] }
  const pod = new PodProcess({
    podDir,
    environment: {},
    program: ['/bin/sh', '-c', script],
    sidecar: { name: 'trainer', start },
    pod: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec },
    command: { arguments: [], environment: {}, folders: [], tokenFile: undefined },
    clock: createClock({ now: Date.now, monotonic: () => performance.now() }),
    updateStatus: (status) => Promise.resolve(void statuses.push(status)),
  })
  onTestFinished(async () => {
    await pod.stop()
    rmSync(podDir, { recursive: true })
  })
  return { statuses, signals }
}

it('restarts a sidecar with backoff and reports it as an init container', async () => {
  const { statuses } = startPod('exec sleep 600', 2)
  const sidecar = {
    name: 'trainer',
    restartCount: 1,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 3 } },
  }
  await expect
    .poll(() => statuses.at(-1))
    .toMatchObject({
      phase: 'Running',
      initContainerStatuses: [sidecar],
      containerStatuses: [{ ready: true }],
    })
})

it('stops the sidecar when the pod succeeds', async () => {
  const { statuses, signals } = startPod('exit 0', 0)
  await expect.poll(() => statuses.at(-1)?.phase).toBe('Succeeded')
  expect(signals).toEqual(['SIGTERM'])
})
