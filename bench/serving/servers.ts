// Starts the agent and its peers with the same model files, on loopback.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

import { bundleImages, bundlePath } from '#build/images/bundle.ts'
import { NO_TELEMETRY } from '#e2e/clients/python-venv.ts'
import { startEdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { publish, SIGNING } from '#edge-agent/testing/published-models.ts'
import { ScriptedDistribution } from '#edge-agent/testing/scripted-distribution.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { killTree, startProcess } from '../processes.ts'

const START_TIMEOUT_MS = 60_000

export type Models = Readonly<Record<string, Uint8Array>>

export interface Server {
  readonly pid: number
  readonly port: number
  readonly log: () => string
  readonly stop: () => Promise<unknown>
}

export interface Agent extends Server {
  readonly hub: HubEndpoint
}

export async function startAgent(folder: string, models: Models): Promise<Agent> {
  // Use the bundle, as the image does: running TypeScript directly loads a compiler into each thread.
  await bundleImages()
  const distribution = await ScriptedDistribution.start()
  const published = Object.entries(models).map(([name, model]) => publish({ name, model }))
  for (const { envelope, model } of published)
    for (const blob of [envelope, model]) distribution.hub.addBlob(blob)
  distribution.setDesired(published.map(({ wanted }) => wanted))
  const port = await findStablePort()
  const flags = ['--state-folder', join(folder, 'agent'), '--host', '127.0.0.1', '--port', String(port)]
  const settings = {
    hub: distribution.hub.endpoint,
    environment: SIGNING,
    program: [bundlePath('edge-agent')],
  }
  const { pid = NaN, log, kill } = await startEdgeProcess(folder, ['agent', ...flags], settings)
  const stop = async () => {
    await kill('SIGKILL')
    distribution.hub.close()
  }
  return { pid, port, log, stop, hub: distribution.hub.endpoint }
}

/** The peers serve the files of a folder. */
export function saveModels(folder: string, models: Models): void {
  for (const [name, model] of Object.entries(models)) writeFileSync(join(folder, `${name}.onnx`), model)
}

export const startKServe = (folder: string, python: string, port: number): Server =>
  startPython(python, ['peer.py', folder], port)

/** @param port that of the broker, for the kind mqtt */
export const startService = (
  folder: string,
  python: string,
  kind: 'plain' | 'uvloop' | 'mqtt',
  port: number,
): Server => startPython(python, ['service.py', folder, kind], port)

function startPython(python: string, [script = '', ...args]: readonly string[], port: number): Server {
  const env = { ...NO_TELEMETRY, OMP_NUM_THREADS: '1' }
  const child = startProcess(python, [join(import.meta.dirname, script), ...args, String(port)], { env })
  return { pid: child.pid ?? NaN, port, log: child.output, stop: async () => await killTree(child) }
}

export async function waitForModels({ port, log }: Server, models: Models): Promise<void> {
  const deadline = performance.now() + START_TIMEOUT_MS
  for (const name of Object.keys(models)) {
    while (!(await fetch(`http://127.0.0.1:${port}/v2/models/${name}/ready`).catch(() => undefined))?.ok) {
      if (performance.now() > deadline) throw new Error(`model ${name} did not become ready:\n${log()}`)
      await delay(200)
    }
  }
}
