// Test fixture: a hub with two nodes and a fake operator. The hub's volume can be wiped or restored from a backup.
import { randomUUID } from 'node:crypto'
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { getModel } from '../../testing/control.ts'
import { RELEASE } from '#federation/releases.ts'
import { type ModelVersionManifest, verifyManifest } from '#federation/artifact/manifest.ts'
import { CAMPAIGN, campaignPlan, MODEL } from '#federation/coordinator/testing/plans.ts'
import { computeDigest } from '#util/digest.ts'
import {
  type DesiredModels,
  type ModelPlan,
  type ModelReference,
  type ModelState,
  ModelState_Phase,
  type ModelVersion,
  type PublishRequest,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'
import type { ModelHistory } from '#federation/wire/reports/model-history.ts'
import type { HubOptions } from '../../options.ts'
import { bearer, call, floats, patch, TestParticipant } from '../../testing/clients.ts'
import { agentToken, operatorToken, podToken } from '../../testing/fakes.ts'
import { modelPlan, Scenario, until } from '../../testing/scenario.ts'

interface Stored {
  readonly manifest: ModelVersionManifest
  readonly envelope: Buffer
  readonly file: Buffer
}

/** A fake agent that stores two versions. It installs whatever the hub sends, so the hub's mistakes show. */
export class TestNode {
  /** Every version served so far, in order; 0 means none. */
  readonly served: number[] = []
  stored: Stored[] = []
  /** If false, the node reports no stored versions, as if none had a valid signature. */
  canUpload = true
  release = RELEASE
  corruptsUploads = false
  messages = 0
  readonly #scenario: Scenario
  readonly #name: string
  #stream: ReturnType<Scenario['follow']>['stream'] | undefined
  #installs = Promise.resolve()

  constructor(scenario: Scenario, name: string) {
    this.#scenario = scenario
    this.#name = name
  }

  get version(): number {
    return this.stored[0]?.manifest.version ?? 0
  }

  connect(): void {
    const stream = this.#scenario.clients.distribution.follow(bearer(agentToken(this.#name)))
    let serial = 0
    stream.on('error', () => undefined)
    stream.on('data', (message: DesiredModels) => {
      this.#installs = this.#installs.then(async () => this.#install(message)).catch(() => undefined)
      const { upload } = message
      if (!upload || upload.serial === serial) return
      serial = upload.serial
      this.upload(upload.manifestDigest).catch(() => undefined)
    })
    this.#stream = stream
    this.#report()
  }

  disconnect(): void {
    this.#stream?.cancel()
    this.#stream = undefined
  }

  async upload(manifestDigest: string): Promise<void> {
    const file =
      this.stored.find(({ envelope }) => computeDigest(envelope) === manifestDigest)?.file ?? Buffer.alloc(1)
    await new Promise<void>((resolve, reject) => {
      const { recovery } = this.#scenario.clients
      const upload = recovery.uploadVersion(bearer(agentToken(this.#name)), (error) =>
        error ? reject(error) : resolve(),
      )
      upload.write({ manifestDigest, bytes: this.corruptsUploads ? Buffer.alloc(file.length) : file })
      upload.end()
    })
  }

  async #install({ models: [desired] }: DesiredModels): Promise<void> {
    const before = this.stored[0]
    const digest = desired?.manifest?.digest
    if (digest === undefined) this.stored = []
    else if (digest !== '' && digest !== (before && computeDigest(before.envelope))) {
      const read = async (blob: string): Promise<Buffer> =>
        (await this.#scenario.blob(blob, agentToken(this.#name))).body
      const envelope = await read(digest)
      const manifest = verifyManifest(envelope, [this.#scenario.test.verificationKey])
      const older = this.stored.filter((each) => each.manifest.version !== manifest.version).slice(0, 1)
      this.stored = [{ manifest, envelope, file: await read(manifest.model.digest) }, ...older]
    }
    if (this.version !== (this.served.at(-1) ?? 0)) this.served.push(this.version)
    this.messages += 1
    if (this.stored[0] !== before) this.#report()
  }

  #report(): void {
    const models = this.stored.slice(0, 1).map(({ manifest: { namespace, name, version, model } }) => {
      return {
        namespace,
        name,
        version,
        digest: model.digest,
        failureReason: '',
        failureMessage: '',
        failedVersion: 0,
      }
    })
    const stored = this.canUpload ? { envelopes: this.stored.map(({ envelope }) => envelope) } : undefined
    this.#stream?.write({ softwareVersion: this.release, models, stored })
  }
}

export class TestFleet {
  readonly scenario: Scenario
  readonly nodes: readonly [TestNode, TestNode]
  /** UID of the EdgeModel. */
  uid = MODEL
  spec: Partial<ModelPlan> = {}
  /** The EdgeModel's status and spec.recovery. */
  history: Partial<ModelHistory> = {}
  readonly #backups: string[] = []
  #campaigns = 0

  private constructor(scenario: Scenario) {
    this.scenario = scenario
    this.nodes = [new TestNode(scenario, 'a'), new TestNode(scenario, 'b')]
  }

  /** Starts a fleet and waits until both nodes serve version 2. */
  static async start(options: Partial<HubOptions> = {}, spec: Partial<ModelPlan> = {}): Promise<TestFleet> {
    const fleet = new TestFleet(await Scenario.start(options))
    fleet.spec = spec
    for (const node of fleet.nodes) node.connect()
    await fleet.applyUntilReady()
    await fleet.waitUntilServing(1)
    await fleet.waitUntilServing(await fleet.train())
    return fleet
  }

  async stop(): Promise<void> {
    for (const node of this.nodes) node.disconnect()
    await this.scenario.stop()
    for (const backup of this.#backups) await rm(backup, { recursive: true })
  }

  async state(): Promise<ModelState> {
    return getModel(this.scenario.clients.control, this, operatorToken)
  }

  async control<Result>(method: 'deleteModel' | 'orphanModel'): Promise<Result> {
    const { control } = this.scenario.clients
    return call<ModelReference, Result>(
      control[method].bind(control) as never,
      { uid: this.uid },
      operatorToken,
    )
  }

  async apply(): Promise<ModelState> {
    return this.scenario.applyModel(
      modelPlan({ uid: this.uid, history: JSON.stringify(this.history), ...this.spec }),
    )
  }

  async applyUntilReady(): Promise<void> {
    await this.apply()
    await until(async () => (await this.state()).phase === ModelState_Phase.READY)
  }

  async waitFor(message: RegExp): Promise<ModelState> {
    await until(async () => message.test((await this.state()).history?.message ?? ''))
    return this.state()
  }

  /** Waits until the nodes serve the version, and then writes the status as the operator does. */
  async waitUntilServing(version: number): Promise<void> {
    await until(() => this.nodes.every((node) => node.version === version))
    await until(async () => ((await this.state()).rollout?.stable ?? version) === version)
    await this.writeStatus()
  }

  async writeStatus(): Promise<void> {
    const { history, versions, rollout, source } = await this.state()
    this.history = {
      ...this.history,
      uid: history?.uid,
      revision: history?.revision ?? 0,
      highestVersion: history?.highestVersion ?? 0,
      imports: JSON.parse(history?.imports ?? '[]') as ModelHistory['imports'],
      rejectedSource:
        source?.reason === 'SourceRejected' ? { sourceId: source.id, message: source.message } : undefined,
      versions: versions.map(({ version, digest, createdUnixMs }) => ({
        version,
        digest,
        createdMs: createdUnixMs,
      })),
      ...(rollout && { stable: rollout.stable, previous: rollout.previous, refused: rollout.refused }),
    }
    await this.apply()
  }

  /** Runs a one-round campaign and returns the published version number. */
  async train(): Promise<number> {
    const { scenario } = this
    const { control, participation } = scenario.clients
    const value = (this.#campaigns += 1)
    await scenario.applyCampaign(campaignPlan({ modelUid: this.uid, uid: this.#campaignUid }))
    const run = async (node: string): Promise<void> => {
      const pod = new TestParticipant(participation, podToken(node), this.#campaignUid)
      const update = {
        ...(await scenario.buildUpdate(pod, node, floats(value, 0, 0, 0))),
        campaign: this.#campaignUid,
      }
      await patch(scenario.endpoint, update, { token: podToken(node) })
      await scenario.evaluate(pod, 10, { loss: 1 })
    }
    await Promise.all(['a', 'b'].map(run))
    await until(
      async () => (await scenario.campaign(this.#campaignUid)).current?.phase === RoundState_Phase.DONE,
    )
    const request = { modelUid: this.uid, campaign: this.#campaignUid, round: 1 }
    const publish = control.publishVersion.bind(control)
    return (await call<PublishRequest, ModelVersion>(publish, request, operatorToken)).version
  }

  /** Marks the last campaign as finished, as the operator does after its final round. */
  async finishCampaign(): Promise<void> {
    await this.scenario.applyCampaign(
      campaignPlan({ modelUid: this.uid, uid: this.#campaignUid, finished: true }),
    )
  }

  /** Simulates a restore from Git or Velero: the object has a new UID and no status. */
  recreateObject(): void {
    this.uid = randomUUID()
    this.history = {}
  }

  async backUp(): Promise<string> {
    const backup = await mkdtemp(join(tmpdir(), 'tributary-backup-'))
    this.#backups.push(backup)
    await this.#restart(async (volume) => cp(volume, backup, { recursive: true }))
    await this.apply()
    return backup
  }

  /** Restores `backup`, or an empty volume if omitted. The nodes reconnect before the operator does. */
  async restore(backup?: string, { connect } = { connect: true }): Promise<void> {
    await this.#restart(async (volume) => {
      await rm(volume, { recursive: true })
      if (backup !== undefined) await cp(backup, volume, { recursive: true })
    }, connect)
  }

  get #campaignUid(): string {
    return `${CAMPAIGN.slice(0, -3)}${100 + this.#campaigns}`
  }

  async #restart(whileDown: (volume: string) => Promise<void>, connect = true): Promise<void> {
    for (const node of this.nodes) node.disconnect()
    await this.scenario.restart(async () => whileDown(this.scenario.test.directory))
    if (connect) for (const node of this.nodes) node.connect()
  }
}
