// Runs a real agent process in a cgroup with the chart's memory limit, connected to a scripted hub.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'

import { PROGRAM } from '#edge-agent/testing/edge-process.ts'
import { publish, SIGNING } from '#edge-agent/testing/published-models.ts'
import { ScriptedDistribution } from '#edge-agent/testing/scripted-distribution.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'
import { formatHubAddress } from '#federation/wire/endpoint.ts'
import type { ServedModel } from '#federation/wire/generated/tributary.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { ensureNodeCgroup, killProcessesIn, limitMemory, removeCgroup } from '../../cluster/netns/cgroups.ts'
import { waitFor } from '../../cluster/wait.ts'

export const LIMIT_MIB = 512
const CANARY = { slowerThanSeconds: 0, comparedPercent: 0, shadowPercent: 0, confirm: false, candidate: true }

export interface ServedVersion {
  readonly name: string
  readonly version: number
  readonly model: Uint8Array
}

export class LimitedAgent {
  readonly port: number
  readonly #dir: string
  readonly #distribution: ScriptedDistribution
  #process: ChildProcess | undefined
  #log = ''

  private constructor(port: number, folder: string, distribution: ScriptedDistribution) {
    this.port = port
    this.#dir = folder
    this.#distribution = distribution
  }

  /** Requires root. */
  static async start(): Promise<LimitedAgent> {
    const folder = await mkdtemp(join(tmpdir(), 'tributary-agent-load-'))
    const agent = new LimitedAgent(await findStablePort(), folder, await ScriptedDistribution.start())
    await agent.#spawn()
    return agent
  }

  get isRunning(): boolean {
    return this.#process?.exitCode === null && this.#process.signalCode === null
  }

  get reports(): ServedModel[] {
    return this.#distribution.reports.flatMap(({ models }) => models)
  }

  /** Rolls these versions out as canaries, and resolves when they are loaded. */
  async serve(versions: readonly ServedVersion[]): Promise<void> {
    const distribution = this.#distribution
    const published = versions.map((version) => publish(version))
    for (const { envelope, model } of published)
      for (const blob of [envelope, model]) distribution.hub.addBlob(blob)
    distribution.setDesired(published.map(({ wanted }) => ({ ...wanted, rules: CANARY })))
    const isLoaded = (wanted: ServedVersion) =>
      distribution.reports
        .at(-1)
        ?.models.some(({ name, version }) => name === wanted.name && version === wanted.version)
    await waitFor({ what: 'the agent to load its models', timeoutMs: 180_000 }, async () =>
      Promise.resolve(versions.every(isLoaded) || !this.isRunning || undefined),
    ).catch((cause: unknown) => {
      throw new Error(`agent failed to load its models: ${this.#log}`, { cause })
    })
    if (!this.isRunning) throw new Error(`agent exited: ${this.#log}`)
  }

  /** Peak memory usage of the cgroup. Undefined with cgroup v2 before Linux 5.19. */
  async peakMebibytes(): Promise<number | undefined> {
    const procs = await limitMemory(this.#cgroup, LIMIT_MIB * 2 ** 20)
    const read = async (file: string) =>
      await readFile(join(procs, '..', file), 'utf8').catch(() => undefined)
    const bytes = (await read('memory.max_usage_in_bytes')) ?? (await read('memory.peak'))
    return bytes === undefined ? undefined : Math.round(Number(bytes) / 2 ** 20)
  }

  async stop(): Promise<void> {
    const exit = this.isRunning && this.#process && once(this.#process, 'exit')
    this.#process?.kill('SIGKILL')
    if (exit) await exit
    this.#distribution.hub.close()
    await killProcessesIn(this.#cgroup)
    await removeCgroup(this.#cgroup)
    await rm(this.#dir, { recursive: true })
  }

  get #cgroup(): string {
    return basename(this.#dir)
  }

  async #spawn(): Promise<void> {
    const { endpoint } = this.#distribution.hub
    const tokenFile = join(this.#dir, 'token')
    await writeFile(tokenFile, await endpoint.readToken())
    await ensureNodeCgroup(this.#cgroup)
    const procs = await limitMemory(this.#cgroup, LIMIT_MIB * 2 ** 20)
    const flags = ['--state-folder', join(this.#dir, 'state'), '--token-file', tokenFile]
    const command = [
      process.execPath,
      PROGRAM,
      'agent',
      ...flags,
      '--host',
      '127.0.0.1',
      '--port',
      String(this.port),
    ]
    const hub = { TRIBUTARY_HUB_ADDRESS: formatHubAddress(endpoint), TRIBUTARY_HUB_CA: endpoint.authority }
    // Node.js sizes its heap at startup, so the process must start inside the cgroup.
    this.#process = spawn('/bin/sh', ['-c', 'echo $$ > "$0" && exec "$@"', procs, ...command], {
      env: { ...SIGNING, ...COMPILE_CACHE_ENV, ...hub },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    for (const stream of [this.#process.stdout, this.#process.stderr])
      stream?.on('data', (data) => (this.#log = `${this.#log}${String(data)}`.slice(-4096)))
  }
}
