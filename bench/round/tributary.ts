/*
 * Tributary's side of the empty-round benchmark: a hub and two bundled training pods over TLS; this file acts as the
 * operator.
 */
import type { ChildProcess } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { bundle } from '#build/images/bundle.ts'
import { formatHubAddress } from '#federation/wire/endpoint.ts'
import { type CampaignState, type Change, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { bearer, createClients, type Endpoint } from '#hub/testing/clients.ts'
import { applyCampaign, applyModel, getCampaign } from '#hub/testing/control.ts'
import { agentToken, operatorToken, podToken } from '#hub/testing/fakes.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { modelPlan } from '#hub/testing/scenario.ts'

import { cpuSeconds, killTree, readMemoryUsage, type Memory, startProcess } from '../processes.ts'
import type { RoundTimes } from './flower.ts'
import type { HubSettings } from './hub.ts'
import { BUILTIN, type Workload } from './workloads.ts'

const HUB = new URL('hub.ts', import.meta.url).pathname
const NODES = ['a', 'b']
const START_MS = 120_000
const ROUND_MS = 120_000

type Running = ChildProcess & { output: () => string }
type Clients = ReturnType<typeof createClients>

export class Tributary {
  readonly #dir: string
  readonly #workload: Workload
  readonly #processes: Running[] = []
  #endpoint: Endpoint = { port: 0, authority: '' }
  #clients: Clients | undefined

  private constructor(folder: string, workload: Workload) {
    this.#workload = workload
    this.#dir = folder
  }

  /** Starts a hub and two pods in the empty directory `folder`, and returns once the pods are waiting for round 1. */
  static async begin(folder: string, workload = BUILTIN): Promise<Tributary> {
    const tributary = new Tributary(folder, workload)
    try {
      await tributary.#startHub()
      await tributary.#admit()
      await tributary.#apply()
      const program = join(import.meta.dirname, '../../dist/edge-agent/main.mjs')
      await bundle(join(import.meta.dirname, '../../edge-agent/main.ts'), program)
      for (const node of NODES) tributary.#startPod(program, node)
      await tributary.#waitForState(
        ({ participants }) => participants.filter((node) => node.connected).length === 2,
      )
      return tributary
    } catch (error) {
      await tributary.end()
      throw error
    }
  }

  /** Memory, in MB, of one waiting training pod. */
  podMemory(): Memory {
    return readMemoryUsage([this.#processes[1]?.pid ?? 0])
  }

  /** Runs the rounds. The first round, in which the pods load the graphs, is not counted. */
  async run(rounds: number): Promise<RoundTimes> {
    const pids = this.#processes.map(({ pid }) => pid ?? 0)
    const wall: number[] = []
    let before = 0
    for (let round = 1; round <= rounds; round++) {
      if (round === 2) before = cpuSeconds(pids)
      const started = performance.now()
      await this.#apply(round)
      await this.#waitForState(
        ({ current }) => current?.round === round && current.phase === RoundState_Phase.DONE,
      )
      wall.push((performance.now() - started) / 1000)
    }
    return { wall: wall.slice(1), cpu: (cpuSeconds(pids) - before) / (rounds - 1) }
  }

  /** Memory, in MB, of the two processes that the chart runs on each node. They follow the hub but have no model. */
  async agentMemory(settleMs: number): Promise<Memory> {
    const program = join(import.meta.dirname, '../../dist/edge-agent/main.mjs')
    const publicKey = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'pem' })
    const flags = ['--state-folder', join(this.#dir, 'agent')]
    const env = { TRIBUTARY_SIGNING_PUBLIC_KEY: publicKey }
    const agent = startProcess(process.execPath, [program, 'serve', ...flags, '--port', '0'], { env })
    this.#processes.push(agent)
    const fetcher = this.#startEdge(program, 'fetch', { token: agentToken('c'), flags, env: {} })
    await waitFor(() => /received desired state/.exec(fetcher.output())?.[0], fetcher)
    await new Promise((resolve) => setTimeout(resolve, settleMs))
    const exited = [agent, fetcher].find(({ exitCode }) => exitCode !== null)
    if (exited) throw new Error(`the agent or its fetcher exited:\n${exited.output()}`)
    return readMemoryUsage([agent.pid ?? 0, fetcher.pid ?? 0])
  }

  async end(): Promise<void> {
    this.#clients?.close()
    for (const child of this.#processes.toReversed()) await killTree(child)
  }

  async #startHub(): Promise<void> {
    const certificate = await testCertificate()
    const modelFile = join(this.#dir, 'model')
    writeFileSync(modelFile, this.#workload.createModel())
    const signingKey = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
    const settings: HubSettings = { directory: join(this.#dir, 'hub'), certificate, signingKey, modelFile }
    const hub = startProcess(process.execPath, [HUB, JSON.stringify(settings)], { env: {} })
    this.#processes.push(hub)
    const port = await waitFor(() => /listening on (\d+)/.exec(hub.output())?.[1], hub)
    this.#endpoint = { port: Number(port), authority: certificate.authority }
    this.#clients = createClients(this.#endpoint)
  }

  #startPod(program: string, node: string): void {
    const folder = join(this.#dir, `pod-${node}`)
    mkdirSync(folder)
    const { env, trainer } = this.#workload.preparePod(folder)
    if (trainer) this.#processes.push(trainer)
    this.#startEdge(program, 'train', {
      token: podToken(node),
      flags: ['--data-folder', folder, '--work-folder', join(folder, 'work')],
      env: {
        TRIBUTARY_CAMPAIGN: CAMPAIGN,
        TRIBUTARY_NODE_NAME: node,
        ...env,
      },
    })
  }

  #startEdge(
    program: string,
    command: string,
    options: { token: string; flags: string[]; env: Record<string, string> },
  ): Running {
    const tokenFile = join(this.#dir, `token-${this.#processes.length}`)
    writeFileSync(tokenFile, options.token)
    const { port, authority } = this.#endpoint
    const address = formatHubAddress({ host: '127.0.0.1', port })
    const env = { ...options.env, TRIBUTARY_HUB_ADDRESS: address, TRIBUTARY_HUB_CA: authority }
    const args = [program, command, ...options.flags, '--token-file', tokenFile]
    const child = startProcess(process.execPath, args, { env })
    this.#processes.push(child)
    return child
  }

  async #admit(): Promise<void> {
    const { control } = this.#getClients()
    await applyModel(control, modelPlan({ servingNodes: [] }), operatorToken)
  }

  async #apply(round?: number): Promise<void> {
    const { control } = this.#getClients()
    const shared = {
      attempt: 1,
      participants: NODES,
      minimumUpdates: 2,
      deadlineSeconds: 600,
      rounds: 1000,
      population: 2,
    }
    const plan = campaignPlan({
      ...this.#workload.plan,
      round: round === undefined ? undefined : { round, ...shared },
    })
    await applyCampaign(control, plan, operatorToken)
  }

  /** Watches the hub's changes, as the operator does, until the condition holds. */
  async #waitForState(condition: (state: CampaignState) => boolean): Promise<void> {
    const { control } = this.#getClients()
    const timeout = AbortSignal.timeout(ROUND_MS)
    const changes = control.watch({}, bearer(operatorToken))
    timeout.addEventListener('abort', () => changes.cancel())
    try {
      for await (const _ of changes as AsyncIterable<Change>) {
        const state = await getCampaign(control, { uid: CAMPAIGN }, operatorToken)
        if (state.failureReason !== '') throw new Error(`${state.failureReason}: ${state.failureMessage}`)
        if (condition(state)) return
      }
    } finally {
      changes.cancel()
    }
  }

  #getClients(): Clients {
    if (!this.#clients) throw new Error('the hub has not been started')
    return this.#clients
  }
}

async function waitFor(poll: () => string | undefined, child: Running): Promise<string> {
  const deadline = performance.now() + START_MS
  for (;;) {
    const found = poll()
    if (found !== undefined) return found
    if (child.exitCode !== null || performance.now() > deadline)
      throw new Error(`process did not start:\n${child.output()}`)
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}
