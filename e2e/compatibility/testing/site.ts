// An installation on one machine, without Kubernetes: hub, edge controllers, training pods and an agent, each a program of whatever
// release the test wants. Everything that they keep lies in one folder:
//   hub/  zone-<zone>/  node-<node>/data  node-<node>/work  agent/
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { type TestIssuer, testIssuer } from '#federation/coordinator/testing/issuer.ts'
import {
  type CampaignPlan,
  type CampaignState,
  type ModelPlan,
  type ModelState,
  type ModelVersion,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'
import { blobPath } from '#federation/wire/names.ts'
import { type TestCertificate, testCertificate } from '#federation/wire/testing/certificate.ts'
import { lastingPort } from '#federation/wire/testing/lasting-port.ts'
import { createControlClient, type HubClient } from '#operator/hub-client/hub-client.ts'
import { http } from '#operator/hub/testing/clients.ts'

import { type ClusterApi, startClusterApi } from './api-server.ts'
import { CAMPAIGN, MODEL, type NodeName, type ZoneName, nodePod, samplesOf, zonePod } from './campaign.ts'
import { clockAt } from './clock-at.ts'
import { type Decisions, decisionsOn } from './operator.ts'
import { Program, type ProgramStart } from './program.ts'

const SYSTEM = 'tributary-system'
const MODEL_FILE = new URL('../../../training/testdata/regression.onnx', import.meta.url)
const AGENT_POD = { node: 'edge-a', pod: 'agent', namespace: SYSTEM, serviceAccount: 'tributary-agent' }
const trainingPod = (node: NodeName) => ({ node, pod: nodePod(node) })
const POLL_MS = 50
const PATIENCE_MS = 300_000

interface Parts {
  readonly folder: string
  /** Tokens, keys and certificates: what a cluster brings, and no program keeps. */
  readonly secrets: string
  readonly issuer: TestIssuer
  readonly certificate: TestCertificate
  readonly port: number
  readonly api: ClusterApi
  /** Modules that every program loads first. */
  readonly preloads: readonly URL[]
}

export class Site {
  readonly folder: string
  /** Who signs versions from here on, for agents. */
  readonly signingKey: string
  readonly #parts: Parts
  /** New for each hub: a client of one that was killed waits ever longer between attempts. */
  #operator: HubClient
  /** By its folder: whoever starts there takes the place of the one before. */
  readonly #programs = new Map<string, Program>()

  private constructor(parts: Parts, signingKey: string) {
    this.#parts = parts
    this.folder = parts.folder
    this.signingKey = signingKey
    this.#operator = this.#newOperator()
  }

  /** @param unixMs what the programs' clocks show when they start; the time that it is unless given */
  static async open(unixMs?: number): Promise<Site> {
    const root = await mkdtemp(join(tmpdir(), 'tributary-site-'))
    const [folder, secrets] = [join(root, 'kept'), join(root, 'secrets')]
    for (const each of [folder, secrets]) await mkdir(each)
    const [issuer, certificate, port] = await Promise.all([testIssuer(), testCertificate(), lastingPort()])
    const { publicKey, privateKey } = generateKeyPairSync('ed25519', {
      publicKeyEncoding: { type: 'spki', format: 'pem' },
      privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    })
    await writeFile(join(secrets, 'signing.key'), privateKey)
    await writeFile(join(secrets, 'tls.key'), certificate.key)
    await writeFile(join(secrets, 'tls.crt'), certificate.certificate)
    const api = await startClusterApi(join(secrets, 'kubeconfig'), issuer, await readFile(MODEL_FILE))
    const preloads = unixMs === undefined ? [] : [clockAt(unixMs)]
    return new Site({ folder, secrets, issuer, certificate, port, api, preloads }, publicKey)
  }

  /** Whatever still runs ends without warning. */
  async killAll(): Promise<void> {
    await Promise.all([...this.#programs.values()].map(async (program) => await program.kill()))
  }

  async close(): Promise<void> {
    await this.killAll()
    this.#operator.close()
    this.#parts.api.close()
    await rm(join(this.folder, '..'), { recursive: true, force: true })
  }

  /** Fulfilled once it answers the operator. */
  async startHub(sources: string, preloads: readonly URL[] = []): Promise<Program> {
    const { secrets, port } = this.#parts
    const program = await this.#start('hub', {
      ...{ sources, entry: 'operator/main.ts', args: ['hub'], preloads },
      environment: {
        POD_NAMESPACE: SYSTEM,
        KUBECONFIG: join(secrets, 'kubeconfig'),
        TRIBUTARY_TLS_FOLDER: secrets,
        TRIBUTARY_SIGNING_FOLDER: secrets,
        TRIBUTARY_DATA_FOLDER: join(this.folder, 'hub'),
        TRIBUTARY_LISTEN_PORT: String(port),
        TRIBUTARY_HEALTH_PORT: '0',
      },
    })
    await this.until(async () => !program.isRunning || (await isOpen(port)), 'the hub listens')
    if (!program.isRunning && preloads.length === 0) throw new Error(`the hub ended:\n${program.lastWords}`)
    this.#operator.close()
    this.#operator = this.#newOperator()
    return program
  }

  async startController(sources: string, zone: ZoneName, preloads: readonly URL[] = []): Promise<Program> {
    const token = await this.#tokenFile(`zone-${zone}`, { node: `node-of-${zone}`, pod: zonePod(zone) })
    return await this.#start(`zone-${zone}`, {
      ...{ sources, entry: 'edge-agent/main.ts', preloads },
      args: ['aggregate', '--token-file', token, '--state-folder', join(this.folder, `zone-${zone}`)],
      environment: {
        ...this.#hubEnvironment(),
        TRIBUTARY_CAMPAIGN: CAMPAIGN,
        TRIBUTARY_TIER: zone,
        TRIBUTARY_NODE_ADDRESS: '127.0.0.1',
        TRIBUTARY_PORT: '0',
      },
    })
  }

  async startPod(sources: string, node: NodeName, preloads: readonly URL[] = []): Promise<Program> {
    const [data, work] = ['data', 'work'].map((part) => join(this.folder, `node-${node}`, part)) as [
      string,
      string,
    ]
    const path = join(data, 'samples.csv')
    await mkdir(data, { recursive: true })
    await writeFile(path, samplesOf(node))
    const token = await this.#tokenFile(`node-${node}`, trainingPod(node))
    return await this.#start(`node-${node}`, {
      ...{ sources, entry: 'edge-agent/main.ts', preloads },
      args: ['train', '--token-file', token, '--data-folder', data, '--work-folder', work],
      environment: {
        ...this.#hubEnvironment(),
        TRIBUTARY_CAMPAIGN: CAMPAIGN,
        TRIBUTARY_NODE_NAME: node,
        TRIBUTARY_DATASET: JSON.stringify({ path, labelColumns: ['target', 'other'] }),
      },
    })
  }

  /** @param keys of versions that it may serve, besides those of this site's hub */
  async startAgent(sources: string, port: number, keys = ''): Promise<Program> {
    const token = await this.#tokenFile('agent', AGENT_POD)
    const state = join(this.folder, 'agent')
    return await this.#start('agent', {
      ...{ sources, entry: 'edge-agent/main.ts' },
      args: ['agent', '--token-file', token, '--state-folder', state, '--port', String(port)],
      environment: { ...this.#hubEnvironment(), TRIBUTARY_SIGNING_PUBLIC_KEY: `${this.signingKey}${keys}` },
    })
  }

  async apply(plan: CampaignPlan): Promise<void> {
    await this.#operator.applyCampaign(plan)
  }

  async campaign(): Promise<CampaignState> {
    return await this.#operator.getCampaign(CAMPAIGN)
  }

  /** @param rollout of the EdgeModel's spec; without it a new version goes to all nodes at once */
  async applyModel(rollout?: { readonly version?: number }): Promise<void> {
    const place = { storageUri: 'configmap://model/model.onnx', digest: '' }
    const plan: ModelPlan = {
      uid: MODEL,
      namespace: 'city',
      name: 'traffic',
      servingNodes: ['edge-a'],
      data: '',
      rollout: rollout && { rollout: JSON.stringify(rollout), steps: [], heldNodes: [] },
      ...place,
    }
    await this.#operator.applyModel(plan)
  }

  /** What today's operator makes of what the hub answers. */
  async decisions(rollout?: object): Promise<Decisions> {
    return await decisionsOn(this.#operator, rollout)
  }

  async model(): Promise<ModelState> {
    return await this.#operator.getModel(MODEL)
  }

  async publish(round: number): Promise<ModelVersion> {
    return await this.#operator.publishVersion({ modelUid: MODEL, campaign: CAMPAIGN, round })
  }

  async agentServes(version: number): Promise<void> {
    const served = async () => (await this.model()).agents.some((agent) => agent.version === version)
    await this.until(served, `the agent serves version ${version}`)
  }

  /** Digest of what a round was merged to. */
  async merged(round: number): Promise<string> {
    let digest = ''
    await this.until(async () => {
      const { current } = await this.campaign()
      if (current?.round === round) digest = current.parametersDigest
      return digest !== ''
    }, `round ${round} is merged`)
    return digest
  }

  async roundDone(round: number): Promise<void> {
    await this.until(async () => {
      const { current } = await this.campaign()
      return current?.round === round && current.phase === RoundState_Phase.DONE
    }, `round ${round} is done`)
  }

  /** @param reader the agent, or the training pod of a node */
  async blob(digest: string, reader: NodeName | 'agent'): Promise<Buffer> {
    const { port, certificate } = this.#parts
    const endpoint = { port, authority: certificate.authority }
    const { status, body } = await http(endpoint, {
      path: blobPath(digest),
      token: await this.#parts.issuer.token(reader === 'agent' ? AGENT_POD : trainingPod(reader)),
    })
    if (status !== 200) throw new Error(`the hub answers ${status} for ${digest}`)
    return body
  }

  /** Asks again and again. @param what for the message when it does not come */
  async until(condition: () => Promise<boolean> | boolean, what: string): Promise<void> {
    const end = performance.now() + PATIENCE_MS
    while (!(await condition())) {
      if (performance.now() > end)
        throw new Error(`${what}: not within ${PATIENCE_MS / 1000} s\n${this.#lastWords()}`)
      await sleep(POLL_MS)
    }
  }

  /** Today's, whatever release the hub is of. */
  #newOperator(): HubClient {
    const { port, certificate } = this.#parts
    const readToken = async (): Promise<string> => await this.#operatorToken()
    const endpoint = { host: '127.0.0.1', port, authority: certificate.authority, readToken }
    return createControlClient({ endpoint, random: () => 0, onTrouble: () => undefined }, () => Date.now())
  }

  #lastWords(): string {
    return [...this.#programs.values()].map(({ lastWords }) => lastWords).join('\n')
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

  async #operatorToken(): Promise<string> {
    const pod = { node: 'cloud', pod: 'operator', namespace: SYSTEM, serviceAccount: 'tributary-operator' }
    return await this.#parts.issuer.token(pod)
  }

  async #tokenFile(name: string, pod: Parameters<TestIssuer['token']>[0]): Promise<string> {
    const path = join(this.#parts.secrets, `${name}.token`)
    await writeFile(path, await this.#parts.issuer.token(pod))
    return path
  }
}

async function isOpen(port: number): Promise<boolean> {
  const socket = connect({ host: '127.0.0.1', port })
  return await once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy())
}
