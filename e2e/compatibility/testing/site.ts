// A single-machine installation without Kubernetes. Each program may come from any release.
// State directories: hub/, zone-<zone>/, node-<node>/data, node-<node>/work, agent/
import { randomUUID } from 'node:crypto'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import type { TestIssuer } from '#federation/coordinator/testing/issuer.ts'
import {
  type CampaignPlan,
  type CampaignState,
  type ModelPlan,
  type ModelState,
  type ModelVersion,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'
import { blobPath } from '#federation/wire/protocol.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import { http } from '#hub/testing/clients.ts'

import {
  CAMPAIGN,
  MODEL,
  type NodeName,
  type ZoneName,
  nodePod,
  generateSamples,
  zonePod,
} from './campaign.ts'
import { clockAt } from './clock-at.ts'
import { type Cluster, connectAsOperator, startCluster, SYSTEM, TIMEOUT_MS } from './cluster.ts'
import { isPortOpen } from './is-port-open.ts'
import { Program, type ProgramStart } from './program.ts'

const AGENT_POD = { node: 'edge-a', pod: 'agent', namespace: SYSTEM, serviceAccount: 'tributary-agent' }
const trainingPod = (node: string) => ({ node, pod: nodePod(node) })
/** Each poll costs processor time in the test and in the hub, so a long wait polls less often. */
const POLL_MS = { first: 25, last: 400 }

interface Job {
  readonly campaign: string
  readonly csv: string
  readonly labelColumns: readonly string[]
  /** Further fields of TRIBUTARY_DATASET. */
  readonly settings?: object
  /** Further arguments of `train`. */
  readonly args?: readonly string[]
  readonly preloads?: readonly URL[]
}

interface Parts extends Cluster {
  readonly folder: string
  readonly port: number
  /** Modules preloaded into every program. */
  readonly preloads: readonly URL[]
}

export class Site {
  readonly folder: string
  /** Public key for the versions that this site's hub signs. */
  readonly signingKey: string
  /** Stands in for all mounted Secrets and ConfigMaps. */
  readonly secrets: string
  /** The CA that the operator trusts from the hub's next start. */
  authority: string
  /** The campaign that pods and controllers join. */
  campaignUid = CAMPAIGN
  readonly #parts: Parts
  /** Recreated whenever the hub starts, because the old client would wait out a long reconnect backoff. */
  #operator: ReturnType<typeof connectAsOperator>
  /** Keyed by state directory. Starting a program kills any program that already uses the same directory. */
  readonly #programs = new Map<string, Program>()

  private constructor(parts: Parts) {
    this.#parts = parts
    this.folder = parts.folder
    this.signingKey = parts.signingKey
    this.secrets = parts.secrets
    this.authority = parts.certificate.authority
    this.#operator = connectAsOperator(this.#parts, this.#parts.port)
  }

  /** @param unixMs the time at which the programs' clocks start; defaults to the real time */
  static async open(unixMs?: number): Promise<Site> {
    const root = await mkdtemp(join(tmpdir(), 'tributary-site-'))
    const folder = join(root, 'kept')
    const secrets = join(root, 'secrets')
    for (const each of [folder, secrets]) await mkdir(each)
    const [cluster, port] = await Promise.all([startCluster(secrets), findStablePort()])
    const preloads = unixMs === undefined ? [] : [clockAt(unixMs)]
    return new Site({ ...cluster, folder, port, preloads })
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.#programs.values()].map(async (program) => await program.kill()))
  }

  /** Removes the campaign with its pods and controllers, so that the next test can use the same hub and agent. */
  async replaceCampaign(): Promise<void> {
    for (const [place, program] of this.#programs) {
      if (place === 'hub' || place === 'agent') continue
      await program.kill()
      await rm(join(this.folder, place), { recursive: true, force: true })
    }
    await this.#operator.deleteCampaign(this.campaignUid, { orphaned: false })
    this.campaignUid = randomUUID()
  }

  async close(): Promise<void> {
    await this.killAll()
    this.#operator.close()
    this.#parts.api.close()
    await rm(join(this.folder, '..'), { recursive: true, force: true })
  }

  /** Resolves once the hub's port accepts connections. */
  async startHub(sources: string, preloads: readonly URL[] = [], environment = {}): Promise<Program> {
    const { secrets, port } = this.#parts
    const program = await this.#start('hub', {
      sources,
      entry: 'operator/main.ts',
      args: ['hub'],
      preloads,
      environment: {
        POD_NAMESPACE: SYSTEM,
        KUBECONFIG: join(secrets, 'kubeconfig'),
        TRIBUTARY_TLS_FOLDER: secrets,
        TRIBUTARY_SIGNING_FOLDER: secrets,
        TRIBUTARY_DATA_FOLDER: join(this.folder, 'hub'),
        TRIBUTARY_LISTEN_PORT: String(port),
        TRIBUTARY_HEALTH_PORT: '0',
        ...environment,
      },
    })
    await this.until(async () => !program.isRunning || (await isPortOpen(port)), 'the hub to listen')
    if (!program.isRunning && preloads.length === 0) throw new Error(`the hub exited:\n${program.logTail}`)
    this.#operator.close()
    const certificate = { ...this.#parts.certificate, authority: this.authority }
    this.#operator = connectAsOperator({ ...this.#parts, certificate }, port)
    return program
  }

  async startController(sources: string, zone: ZoneName, preloads: readonly URL[] = []): Promise<Program> {
    const token = await this.#writeTokenFile(`zone-${zone}`, { node: `node-of-${zone}`, pod: zonePod(zone) })
    return await this.#start(`zone-${zone}`, {
      sources,
      entry: 'edge-agent/main.ts',
      preloads,
      args: ['aggregate', '--token-file', token, '--state-folder', join(this.folder, `zone-${zone}`)],
      environment: {
        ...this.#hubEnvironment(),
        TRIBUTARY_CAMPAIGN: this.campaignUid,
        TRIBUTARY_TIER: zone,
        TRIBUTARY_NODE_ADDRESS: '127.0.0.1',
        TRIBUTARY_PORT: '0',
      },
    })
  }

  async startPod(sources: string, node: NodeName, preloads: readonly URL[] = []): Promise<Program> {
    const job = {
      campaign: this.campaignUid,
      csv: generateSamples(node),
      labelColumns: ['target', 'other'],
      preloads,
    }
    return await this.startTraining(sources, node, job)
  }

  async startTraining(sources: string, node: string, job: Job): Promise<Program> {
    const { campaign, csv, labelColumns, preloads = [], args = [] } = job
    const data = join(this.folder, `node-${node}`, 'data')
    const work = join(this.folder, `node-${node}`, 'work')
    const path = join(data, 'samples.csv')
    await mkdir(data, { recursive: true })
    await writeFile(path, csv)
    const token = await this.#writeTokenFile(`node-${node}`, trainingPod(node))
    return await this.#start(`node-${node}`, {
      sources,
      entry: 'edge-agent/main.ts',
      preloads,
      args: ['train', '--token-file', token, '--data-folder', data, '--work-folder', work, ...args],
      environment: {
        ...this.#hubEnvironment(),
        TRIBUTARY_CAMPAIGN: campaign,
        TRIBUTARY_NODE_NAME: node,
        TRIBUTARY_DATASET: JSON.stringify({ path, labelColumns, ...job.settings }),
      },
    })
  }

  /** @param keys public keys to trust in addition to this site's signing key */
  async startAgent(sources: string, port: number, keys = ''): Promise<Program> {
    const token = await this.#writeTokenFile('agent', AGENT_POD)
    return await this.#startAgentPart(sources, ['agent', '--token-file', token, '--port', String(port)], keys)
  }

  /** Starts the server and the fetcher as two programs, as the chart does. */
  async startAgentPods(sources: { server: string; fetcher: string }, port: number): Promise<void> {
    const token = await this.#writeTokenFile('agent', AGENT_POD)
    await this.#startAgentPart(sources.server, ['serve', '--port', String(port)])
    await this.#startAgentPart(sources.fetcher, ['fetch', '--token-file', token])
  }

  async #startAgentPart(sources: string, args: readonly [string, ...string[]], keys = ''): Promise<Program> {
    return await this.#start(args[0], {
      sources,
      entry: 'edge-agent/main.ts',
      args: [...args, '--state-folder', join(this.folder, 'agent')],
      environment: {
        ...this.#hubEnvironment(),
        TRIBUTARY_SIGNING_PUBLIC_KEY: `${this.signingKey}${keys}`,
        TRIBUTARY_SIGNING_PUBLIC_KEY_FILE: join(this.secrets, 'signing.pub'),
      },
    })
  }

  /** The hub client. Use it for models and campaigns that campaign.ts does not define. */
  get operator(): HubClient {
    return this.#operator
  }

  readonly readTrust = async (): Promise<unknown> => await this.#operator.readTrust()

  /** @returns the `storageUri` from which the hub can read the model */
  addModel(name: string, onnx: Uint8Array): string {
    this.#parts.api.addModel(name, onnx)
    return `configmap://${name}/model.onnx`
  }

  async apply(plan: CampaignPlan): Promise<void> {
    await this.#operator.applyCampaign(plan)
  }

  async campaign(): Promise<CampaignState> {
    return await this.#operator.getCampaign(this.campaignUid)
  }

  /** @param rollout the EdgeModel's rollout spec; if unset, all nodes get a new version at once */
  async applyModel(rollout?: object, changes: Partial<ModelPlan> = {}): Promise<void> {
    const place = { storageUri: 'configmap://model/model.onnx', digest: '' }
    const plan: ModelPlan = {
      uid: MODEL,
      namespace: 'city',
      name: 'traffic',
      servingNodes: ['edge-a'],
      data: '',
      rollout: rollout && { rollout: JSON.stringify(rollout), steps: [], heldNodes: [] },
      ...place,
      ...changes,
    }
    await this.#operator.applyModel(plan)
  }

  async model(): Promise<ModelState> {
    return await this.#operator.getModel(MODEL)
  }

  async publish(round: number): Promise<ModelVersion> {
    return await this.#operator.publishVersion({ modelUid: MODEL, campaign: this.campaignUid, round })
  }

  async waitForAgent(version: number): Promise<void> {
    const served = async () => (await this.model()).agents.some((agent) => agent.version === version)
    await this.until(served, `the agent to serve version ${version}`)
  }

  /** Waits until the round is merged and returns the digest of its parameters. */
  async waitForMerge(round: number): Promise<string> {
    let digest = ''
    await this.until(async () => {
      const { current } = await this.campaign()
      if (current?.round === round) digest = current.parametersDigest
      return digest !== ''
    }, `round ${round} to be merged`)
    return digest
  }

  async waitForRound(round: number): Promise<void> {
    await this.until(async () => {
      const { current } = await this.campaign()
      return current?.round === round && current.phase === RoundState_Phase.DONE
    }, `round ${round} to finish`)
  }

  /** @param reader whom to authenticate as: the agent, or the named node's training pod */
  async fetchBlob(digest: string, reader: NodeName | 'agent'): Promise<Buffer> {
    const { port, certificate } = this.#parts
    const endpoint = { port, authority: certificate.authority }
    const { status, body } = await http(endpoint, {
      path: blobPath(digest),
      token: await this.#parts.issuer.token(reader === 'agent' ? AGENT_POD : trainingPod(reader)),
    })
    if (status !== 200) throw new Error(`the hub returned status ${status} for ${digest}`)
    return body
  }

  /** @param what completes "waiting for ..." in the timeout error */
  async until(condition: () => Promise<boolean> | boolean, what: string): Promise<void> {
    const end = performance.now() + TIMEOUT_MS
    for (let pollMs = POLL_MS.first; !(await condition()); pollMs = Math.min(1.25 * pollMs, POLL_MS.last)) {
      if (performance.now() > end)
        throw new Error(`timed out after ${TIMEOUT_MS / 1000} s waiting for ${what}\n${this.#logTails()}`)
      await sleep(pollMs)
    }
  }

  #logTails(): string {
    return [...this.#programs.values()].map(({ logTail: tail }) => tail).join('\n')
  }

  async #start(place: string, start: ProgramStart): Promise<Program> {
    await this.#programs.get(place)?.kill()
    const preloads = [...this.#parts.preloads, ...(start.preloads ?? [])]
    const program = new Program({ ...start, preloads })
    this.#programs.set(place, program)
    return program
  }

  #hubEnvironment(): Record<string, string> {
    const { port, certificate } = this.#parts
    return { TRIBUTARY_HUB_ADDRESS: `127.0.0.1:${port}`, TRIBUTARY_HUB_CA: certificate.authority }
  }

  async #writeTokenFile(name: string, pod: Parameters<TestIssuer['token']>[0]): Promise<string> {
    const path = join(this.#parts.secrets, `${name}.token`)
    await writeFile(path, await this.#parts.issuer.token(pod))
    return path
  }
}
