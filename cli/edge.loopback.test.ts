// Runs `tributary edge` as a child process, as a local campaign does. The tests kill its parent process.
import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { LOCAL, ScriptedCampaign, rowsAsCsv } from '#edge-agent/testing/scripted-campaign.ts'
import { type EdgeProcess, startEdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { SIGNING } from '#edge-agent/testing/published-models.ts'
import { ScriptedDistribution, probeServedVersion } from '#edge-agent/testing/scripted-distribution.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { CLI_ENTRY } from './testing/entry.ts'

const PARENT = new URL('../libraries/util/process/testing/parent.ts', import.meta.url)
const program = [fileURLToPath(PARENT), fileURLToPath(CLI_ENTRY), 'edge']

let folder: string
let parent: EdgeProcess
/** Whether the parent and all its child processes have exited. */
let hasExited: boolean
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tool-'))
  hasExited = false
})
afterEach(async () => {
  await parent.kill('SIGKILL')
  if (!hasExited) process.kill(readPid(parent), 'SIGKILL')
  await rm(folder, { recursive: true })
})

it('loads ONNX Runtime only when training starts, and exits if its parent is killed during training', async () => {
  const campaign = await ScriptedCampaign.start({ type: 'Plain' }, undefined, undefined, 2)
  try {
    await writeFile(join(folder, 'rows.csv'), rowsAsCsv(40))
    const dataset = { path: join(folder, 'rows.csv'), labelColumns: ['target', 'other'] }
    const environment = {
      TRIBUTARY_CAMPAIGN: 'f0000000-0000-4000-8000-00000000000c',
      TRIBUTARY_NODE_NAME: 'edge-a',
      TRIBUTARY_DATASET: JSON.stringify(dataset),
    }
    const flags = ['train', '--data-folder', folder, '--work-folder', join(folder, 'work')]
    parent = await startEdgeProcess(folder, flags, { hub: campaign.hub.endpoint, environment, program })
    await expect.poll(() => campaign.received('hello').length).toBe(1)
    expect(readMemoryMaps(parent)).not.toContain('onnxruntime')
    campaign.assignTraining({ training: { ...LOCAL, epochs: 1_000_000 } })
    await expect.poll(() => campaign.received('progress').length).toBeGreaterThan(0)
    expect(readMemoryMaps(parent)).toContain('onnxruntime')
    expect(await parent.kill('SIGKILL')).toBe('SIGKILL')
    await parent.silent
    hasExited = true
    expect(parent.log()).toContain('the parent process exited')
  } finally {
    campaign.hub.close()
  }
})

it('serves only on the given address and exits when its parent is killed', async () => {
  const distribution = await ScriptedDistribution.start()
  try {
    const port = await findStablePort()
    distribution.rollOut({ version: 1 })
    const flags = ['agent', '--state-folder', join(folder, 'state'), '--port', String(port)]
    const settings = { hub: distribution.hub.endpoint, environment: SIGNING, program }
    parent = await startEdgeProcess(folder, [...flags, '--host', '127.0.0.1'], settings)
    await expect.poll(async () => await probeServedVersion(port)).toBe(1)
    await expect(fetch(`http://127.0.0.2:${port}/healthz`)).rejects.toThrow('fetch failed')
    await parent.kill('SIGKILL')
    await parent.silent
    hasExited = true
    expect(await probeServedVersion(port)).toBeUndefined()
  } finally {
    distribution.hub.close()
  }
})

function readMemoryMaps(parent: EdgeProcess): string {
  return readFileSync(`/proc/${readPid(parent)}/maps`, 'utf8')
}

/** Reads the PID of the edge process from its log. */
function readPid({ log }: EdgeProcess): number {
  return Number(/"pid":(\d+)/.exec(log())?.[1])
}
