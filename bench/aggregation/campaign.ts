// Starts a hub in a separate process, opens the first round and uploads updates as training pods would.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ControlClient } from '#federation/wire/generated/tributary.ts'
import { applyCampaign, applyModel, getCampaign } from '#hub/testing/control.ts'
import { RoundState_Phase, type CampaignState } from '#federation/wire/generated/tributary.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { testCertificate, type TestCertificate } from '#federation/wire/testing/certificate.ts'
import { uploadUpdate } from '#federation/wire/transfer/upload.ts'
import { createClients } from '#hub/testing/clients.ts'
import { operatorToken, podToken } from '#hub/testing/fakes.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { modelPlan } from '#hub/testing/scenario.ts'
import { computeDigest } from '#util/digest.ts'
import { Driver } from './driver.ts'
import { updateValues } from './inputs.ts'

const UPLOAD_TIMEOUT_MS = 10 * 60_000

export interface Keys extends TestCertificate {
  /** Paths of the PEM files that contain the key and the certificates. */
  readonly paths: { readonly key: string; readonly certificate: string; readonly authority: string }
}

export async function writeKeys(dir: string): Promise<Keys> {
  const certificate = await testCertificate()
  const path = (name: string): string => join(dir, `${name}.pem`)
  const paths = { key: path('key'), certificate: path('certificate'), authority: path('authority') }
  await writeFile(paths.key, certificate.key)
  await writeFile(paths.certificate, certificate.certificate)
  await writeFile(paths.authority, certificate.authority)
  return { ...certificate, paths }
}

export class BenchHub {
  readonly #driver: Driver
  readonly #keys: Keys
  readonly #nodes: readonly string[]
  readonly #update: { readonly path: string; readonly size: number; readonly digest: string }
  #parameters = ''
  #round = 1
  /** One client per port, reused: a real pod also uploads over a connection that is already open. */
  readonly #clients = new Map<number, HubHttp>()
  #sender = ''

  private constructor(driver: Driver, keys: Keys, of: { nodes: string[]; path: string; bytes: Uint8Array }) {
    this.#driver = driver
    this.#keys = keys
    this.#nodes = of.nodes
    this.#update = { path: of.path, size: of.bytes.length, digest: computeDigest(of.bytes) }
  }

  /** Starts a hub that expects one update from each of `participants` nodes. An update has `values` floats. */
  static async start(
    dir: string,
    keys: Keys,
    of: { participants: number; values: number },
  ): Promise<BenchHub> {
    const bytes = new Uint8Array(updateValues(1, of.values).buffer)
    const path = join(dir, `update-${of.values}`)
    await writeFile(path, bytes)
    const args = [join(dir, 'hub'), String(of.values), keys.paths.key, keys.paths.certificate]
    const driver = await Driver.start(process.execPath, [join(import.meta.dirname, 'hub.ts'), ...args])
    const nodes = Array.from({ length: of.participants }, (_, k) => `node-${k}`)
    const hub = new BenchHub(driver, keys, { nodes, path, bytes })
    await hub.#open()
    return hub
  }

  get port(): number {
    return this.#driver.ready.port ?? 0
  }

  get participants(): readonly string[] {
    return this.#nodes
  }

  /** CPU seconds that the hub has used so far. */
  async seconds(): Promise<number> {
    return this.#driver.seconds('seconds')
  }

  /** Uploads a node's update as its training pod would. `port` is the hub's port or a proxy's port. */
  async send(node: string, port = this.port): Promise<void> {
    const key = { campaign: CAMPAIGN, round: this.#round, participant: node }
    const metadata = { ...key, samples: 10, steps: 10, loss: 0.5 }
    const update = { ...metadata, ...this.#update, parameters: this.#parameters, neverSent: true }
    this.#sender = node
    const options = {
      http: this.#client(port),
      signal: AbortSignal.timeout(UPLOAD_TIMEOUT_MS),
      random: Math.random,
    }
    const outcome = await uploadUpdate(update, options)
    if (outcome.kind !== 'accepted')
      throw new Error(`update of ${node} was not accepted: ${JSON.stringify(outcome)}`)
  }

  #client(port: number): HubHttp {
    const readToken = async (): Promise<string> => Promise.resolve(podToken(this.#sender))
    const { authority } = this.#keys
    return this.#clients.getOrInsertComputed(
      port,
      () => new HubHttp({ host: '127.0.0.1', port, authority, readToken }),
    )
  }

  async waitUntilMerged(): Promise<void> {
    await this.#waitForState((state) => {
      const phase = state.current?.phase
      return phase === RoundState_Phase.EVALUATING || phase === RoundState_Phase.DONE
    })
  }

  /** Waits for the evaluation deadline, because no node evaluates. Then opens the next round on all nodes. */
  async nextRound(): Promise<void> {
    await this.#waitForState((state) => state.current?.phase === RoundState_Phase.DONE)
    const { current } = await this.#state()
    this.#parameters = current?.parametersDigest ?? ''
    this.#round += 1
    await this.#startRound()
  }

  async stop(): Promise<void> {
    for (const client of this.#clients.values()) client.destroy()
    await this.#driver.stop()
  }

  async #open(): Promise<void> {
    await this.#call(applyModel, modelPlan())
    await this.#startRound()
    this.#parameters = computeDigest(new Uint8Array(this.#update.size))
  }

  async #startRound(): Promise<void> {
    const participants = this.#nodes.map((node) => ({ node, pod: `pod-${node}` }))
    const { round: planned } = campaignPlan()
    if (!planned) throw new Error('the test campaign plan has no round')
    const overrides = { participants: [...this.#nodes], minimumUpdates: this.#nodes.length, rounds: 3 }
    const round = { ...planned, ...overrides, round: this.#round, deadlineSeconds: 3600 }
    await this.#call(applyCampaign, campaignPlan({ participants, round, evaluationDeadlineSeconds: 1 }))
    await this.#waitForState((state) => state.current?.round === this.#round)
  }

  async #state(): Promise<CampaignState> {
    return await this.#call(getCampaign, { uid: CAMPAIGN })
  }

  async #waitForState(condition: (state: CampaignState) => boolean): Promise<void> {
    while (!condition(await this.#state())) await sleep(50)
  }

  async #call<Request, State>(
    send: (control: ControlClient, request: Request, token: string) => Promise<State>,
    request: Request,
  ): Promise<State> {
    const clients = createClients({ port: this.port, authority: this.#keys.authority })
    try {
      return await send(clients.control, request, operatorToken)
    } finally {
      clients.close()
    }
  }
}
