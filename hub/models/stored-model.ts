// One model as stored on the volume: its plan, admission result, versions and agent states.
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { AgentStates } from '../fleet/agent-states.ts'
import type { ModelDeltas } from './deltas.ts'
import type { ExportQueue } from '../export/queue.ts'
import { HistoryFile } from '../recovery/history-file.ts'
import { modelKey } from '../recovery/inventory.ts'
import { type KnownHistory, parseHistory } from '../recovery/lost-versions.ts'
import type { ModelRollout, NodeTarget } from '../rollout/target.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import type { ModelHistory } from '#federation/wire/reports/model-history.ts'
import { ModelPlanSchema, type CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { listDirectory, makeDirectory, readRecord, removeTree, writeRecord } from '#util/files/records.ts'
import { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { InspectedFile } from './source.ts'
import { AdmissionRecord } from './admission-record.ts'

export interface PendingRecovery {
  readonly reason: string
  readonly message: string
}

export class Model {
  readonly directory: string
  plan: CheckedModelPlan
  admission: AdmissionRecord | undefined
  /** Why the last admission attempt failed. */
  admissionError: { reason: string; message: string } | undefined
  /** Why the last attempt to import a changed source failed. */
  sourceProblem: { sourceId: string; message: string } | undefined
  /** What the polling of the source's ConfigMap has found since the hub started; see changed-file.ts. */
  checkedFile:
    | { sourceId: string; current: InspectedFile | undefined; firstDigest: string | undefined }
    | undefined
  /** Oldest first. */
  readonly versions: VersionRecord[] = []
  /** The records of versions whose files were deleted, oldest first. */
  readonly pruned: VersionRecord[] = []
  /** Set while the hub's volume is almost full. */
  volumeWarning: string | undefined
  readonly agents: AgentStates
  /** Undefined until the model's background tasks are started. */
  rollout: ModelRollout | undefined
  deltas: ModelDeltas | undefined
  exportQueue: ExportQueue | undefined
  readonly history: HistoryFile
  /** Set if the hub may have lost this model's data. Nodes then keep their version. Rollouts and campaigns pause. */
  isFrozen = false
  /** Why the model is frozen; shown in the status. */
  pending: PendingRecovery | undefined
  /** Only active models are served. False if another model owns the name, or if an orphan's grace period is over. */
  isActive = true
  /** Sequence number of the model's latest plan in this process; 0 if none has been received. */
  planSerial = 0
  /** True once this process has compared the volume with the EdgeModel's status. */
  isConfirmed = false
  /**
   * The revision to compare with the status. It excludes unconfirmed changes, since the volume may be an old backup.
   */
  confirmedRevision = 0
  /** The operator has confirmed to this process that the EdgeModel does not exist. */
  isOrphanConfirmed = false
  /** Number of times this process has replaced the rollout's progress. */
  restores = 0
  /** The versions that were already rejected when the model was loaded. */
  rejectedAtStart: readonly number[] = []
  /** Nodes that serve a lost version but cannot upload it to the hub. */
  readonly strandedNodes = new Set<string>()
  /** Serializes manifest renewals and pruning. */
  readonly renewals = new SerialQueue()
  readonly imports = new SerialQueue()
  readonly deleted = new AbortController()
  #reported: ModelHistory

  private constructor(directory: string, plan: CheckedModelPlan) {
    this.directory = directory
    this.plan = plan
    this.#reported = parseHistory(plan.history)
    this.agents = new AgentStates(directory)
    this.history = new HistoryFile(directory)
  }

  static async create(directory: string, plan: CheckedModelPlan): Promise<Model> {
    const model = new Model(directory, plan)
    await model.savePlan(plan)
    return model
  }

  /** `nowMs` is when this process started accepting agent connections. */
  static async load(directory: string, nowMs: number): Promise<Model | undefined> {
    const plan = await readRecord(join(directory, 'plan.json'), ModelPlanSchema)
    if (!plan) return undefined
    const model = new Model(directory, plan)
    await model.history.load()
    model.confirmedRevision = model.history.record.revision
    model.admission = await readRecord(join(directory, 'admission.json'), AdmissionRecord)
    await loadVersions(join(directory, 'versions'), model.versions)
    await loadVersions(join(directory, 'pruned'), model.pruned)
    await model.agents.load(nowMs, new Set(plan.servingNodes))
    return model
  }

  /** `<namespace>/<name>`. */
  get key(): string {
    return modelKey(this.plan)
  }

  /** The UID in the signed manifests. After an adoption, this is the earlier EdgeModel's UID. */
  get signedUid(): string {
    return this.history.record.uid || this.plan.uid
  }

  /**
   * Decides which of the models with one name gets the short name. A restored EdgeModel has a new creation time, so the
   * first version counts too: a backup of 0.4.0 has no earlier plan with that time.
   */
  get createdUnixMs(): number | undefined {
    const { createdUnixMs } = this.plan
    if (createdUnixMs === undefined) return undefined
    return Math.min(
      createdUnixMs,
      this.versions[0]?.createdMs ?? Infinity,
      this.pruned[0]?.createdMs ?? Infinity,
    )
  }

  get identity(): Pick<CheckedModelPlan, 'namespace' | 'name' | 'uid'> {
    return { namespace: this.plan.namespace, name: this.plan.name, uid: this.signedUid }
  }

  get known(): KnownHistory {
    return { record: this.history.record, versions: this.lineage, reported: this.#reported }
  }

  /** True while the volume could be a restored backup. Always false for a plan without a history. */
  get mayBeOutdated(): boolean {
    return !this.isConfirmed && this.plan.history !== undefined
  }

  get latest(): VersionRecord | undefined {
    return this.versions.at(-1)
  }

  /** Every version that the hub has a record of, pruned or not, oldest first. */
  get lineage(): readonly VersionRecord[] {
    if (this.pruned.length === 0) return this.versions
    return [...this.pruned, ...this.versions].sort((a, b) => a.version - b.version)
  }

  /** The version that new campaigns start from. */
  get base(): VersionRecord | undefined {
    return this.rollout ? this.rollout.base : this.latest
  }

  /** The minimum interval between scans of all nodes. It grows with the fleet and is 5 s for 10,000 nodes. */
  get throttleMs(): number {
    return this.plan.servingNodes.length / 2
  }

  /** Returns the version that a node should serve; undefined before the first version exists. */
  getTarget(node: string): NodeTarget | undefined {
    const { latest } = this
    const target = this.rollout
      ? this.rollout.getTarget(node)
      : latest && { version: latest, manifest: latest.manifest }
    const { createdMs = 0, renewed } = target?.version ?? {}
    const floorMs = this.agents.of(node).details?.floorUnixMs ?? 0
    // The agent would reject the original manifest, because it already has a manifest that was signed later.
    return target && renewed && floorMs > createdMs ? { ...target, manifest: renewed.manifest } : target
  }

  /** Searches all versions, including those too old to appear in the state. */
  findNewestVersion(campaign: string): VersionRecord | undefined {
    return this.lineage.findLast((version) => version.campaign === campaign)
  }

  async savePlan(plan: CheckedModelPlan): Promise<void> {
    const reported = parseHistory(plan.history)
    await writeRecord(join(this.directory, 'plan.json'), plan)
    this.plan = plan
    this.#reported = reported
  }

  async saveAdmission(record: AdmissionRecord): Promise<void> {
    await writeRecord(join(this.directory, 'admission.json'), record)
    this.admission = record
    this.admissionError = undefined
  }

  async removeAdmission(): Promise<void> {
    await removeTree(join(this.directory, 'admission.json'))
    this.admission = undefined
    this.admissionError = undefined
  }

  /** Forgets a version that turned out to belong to another lineage. */
  async discardVersion(record: VersionRecord): Promise<void> {
    await removeTree(join(this.directory, 'versions', `${record.version}.json`))
    this.versions.splice(this.versions.indexOf(record), 1)
  }

  async addVersion(record: VersionRecord): Promise<void> {
    await this.#saveVersion(record)
    this.versions.push(record)
    // Recovered versions arrive in any order.
    this.versions.sort((a, b) => a.version - b.version)
  }

  async replaceVersion(record: VersionRecord): Promise<void> {
    await this.#saveVersion(record)
    const index = this.versions.findIndex(({ version }) => version === record.version)
    this.versions[index] = record
  }

  /**
   * Moves the records to a directory that older releases do not read. The versions disappear before the first write, so
   * that nothing starts to use them. Call inside `BlobStore.hold`, to keep their files until the move is durable.
   */
  async pruneVersions(records: readonly VersionRecord[]): Promise<void> {
    const from = join(this.directory, 'versions')
    const to = join(this.directory, 'pruned')
    const pending = new Set(records)
    moveVersions(pending, this.versions, this.pruned)
    try {
      await makeDirectory(to)
      for (const record of records) {
        await rename(join(from, `${record.version}.json`), join(to, `${record.version}.json`))
        pending.delete(record)
      }
      await Promise.all([fsyncPath(to), fsyncPath(from)])
    } finally {
      moveVersions(pending, this.pruned, this.versions)
    }
  }

  referencedBlobs(): string[] {
    const versionBlobs = this.versions.flatMap(({ digest, manifest, tflite, renewed, rounding }) => {
      const blobs = [manifest, tflite, renewed?.manifest, rounding?.manifest, ...(rounding?.deltas ?? [])]
      return [digest, ...blobs.flatMap((blob) => blob?.digest ?? [])]
    })
    const source = this.history.record.source?.digest ?? []
    return [versionBlobs, source, this.deltas?.referencedBlobs() ?? []].flat()
  }

  async #saveVersion(record: VersionRecord): Promise<void> {
    await writeRecord(join(this.directory, 'versions', `${record.version}.json`), record)
  }
}

async function loadVersions(directory: string, into: VersionRecord[]): Promise<void> {
  for (const name of await listDirectory(directory)) {
    const version = await readRecord(join(directory, name), VersionRecord)
    if (version) into.push(version)
  }
  into.sort((a, b) => a.version - b.version)
}

function moveVersions(moved: ReadonlySet<VersionRecord>, from: VersionRecord[], to: VersionRecord[]): void {
  for (const record of from.splice(0)) (moved.has(record) ? to : from).push(record)
  to.sort((a, b) => a.version - b.version)
}
