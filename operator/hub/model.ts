// One model on the disk: its plan, the result of its admission, its versions, and what agents have loaded.
import { join } from 'node:path'
import { ModelState_Phase, type ModelState, type ModelVersion } from '#federation/wire/generated/tributary.ts'
import { AgentStates } from './agent-states.ts'
import type { ModelDeltas } from './model-deltas.ts'
import type { Publishing } from './publishing/publishing.ts'
import type { RolloutOfModel, Wish } from './rollout/wish.ts'
import { withFewMessages } from '#federation/coordinator/nodes/few-messages.ts'
import { ModelPlanSchema, type CheckedModelPlan } from '#federation/coordinator/plan/plans.ts'
import { listDirectory, readRecord, writeRecord } from '#federation/coordinator/store/files.ts'
import { AdmissionRecord, VersionRecord } from '#federation/coordinator/store/records.ts'

const MAXIMUM_VERSIONS_SHOWN = 20

export class Model {
  readonly directory: string
  plan: CheckedModelPlan
  admission: AdmissionRecord | undefined
  /** Why the source could not be read when last tried. */
  trouble: { reason: string; message: string } | undefined
  /** Oldest first. */
  readonly versions: VersionRecord[] = []
  readonly agents: AgentStates
  /** Absent before the hub looks after the model. */
  rollout: RolloutOfModel | undefined
  deltas: ModelDeltas | undefined
  publishing: Publishing | undefined
  /** The hub has lost data of this model: no rollout decision is made until it is recovered. */
  isFrozen = false
  readonly deleted = new AbortController()

  private constructor(directory: string, plan: CheckedModelPlan) {
    this.directory = directory
    this.plan = plan
    this.agents = new AgentStates(directory)
  }

  static async create(directory: string, plan: CheckedModelPlan): Promise<Model> {
    const model = new Model(directory, plan)
    await model.savePlan(plan)
    return model
  }

  /** @param nowMs when this process began to listen to agents */
  static async load(directory: string, nowMs: number): Promise<Model | undefined> {
    const plan = await readRecord(join(directory, 'plan.json'), ModelPlanSchema)
    if (!plan) return undefined
    const model = new Model(directory, plan)
    model.admission = await readRecord(join(directory, 'admission.json'), AdmissionRecord)
    for (const name of await listDirectory(join(directory, 'versions'))) {
      const version = await readRecord(join(directory, 'versions', name), VersionRecord)
      if (version) model.versions.push(version)
    }
    model.versions.sort((a, b) => a.version - b.version)
    await model.agents.load(nowMs, new Set(plan.servingNodes))
    return model
  }

  get latest(): VersionRecord | undefined {
    return this.versions.at(-1)
  }

  /** The version that campaigns begin from. */
  get base(): VersionRecord | undefined {
    return this.rollout ? this.rollout.base : this.latest
  }

  /** Between two looks at all its nodes: one costs as much as there are nodes. 10,000 are looked at every five seconds. */
  get restMs(): number {
    return this.plan.servingNodes.length / 2
  }

  /** Undefined before the first version. */
  wishFor(node: string): Wish | undefined {
    const { latest } = this
    const wish = this.rollout
      ? this.rollout.wishFor(node)
      : latest && { version: latest, manifest: latest.manifest }
    const { createdMs = 0, renewed } = wish?.version ?? {}
    const floorMs = this.agents.of(node).details?.floorUnixMs ?? 0
    // Its agent has a version that was signed later than this one was at first.
    return wish && renewed && floorMs > createdMs ? { ...wish, manifest: renewed.manifest } : wish
  }

  /** The newest version that a campaign's rounds made, however old it is. */
  newestOf(campaign: string): VersionRecord | undefined {
    return this.versions.findLast((version) => version.campaign === campaign)
  }

  async savePlan(plan: CheckedModelPlan): Promise<void> {
    await writeRecord(join(this.directory, 'plan.json'), plan)
    this.plan = plan
  }

  async saveAdmission(record: AdmissionRecord): Promise<void> {
    await writeRecord(join(this.directory, 'admission.json'), record)
    this.admission = record
    this.trouble = undefined
  }

  async addVersion(record: VersionRecord): Promise<void> {
    await this.#saveVersion(record)
    this.versions.push(record)
  }

  /** Replaces the record of a version that is there. */
  async replaceVersion(record: VersionRecord): Promise<void> {
    await this.#saveVersion(record)
    const index = this.versions.findIndex(({ version }) => version === record.version)
    this.versions[index] = record
  }

  referencedBlobs(): string[] {
    const ofVersions = this.versions.flatMap(({ digest, manifest, renewed, rounding }) => {
      const blobs = [manifest, renewed?.manifest, rounding?.manifest, ...(rounding?.deltas ?? [])]
      return [digest, ...blobs.flatMap((blob) => blob?.digest ?? [])]
    })
    return [...ofVersions, ...(this.deltas?.referencedBlobs() ?? [])]
  }

  state(): ModelState {
    return {
      uid: this.plan.uid,
      ...this.#phase(),
      versions: this.versions.slice(-MAXIMUM_VERSIONS_SHOWN).reverse().map(toModelVersion),
      agents: withFewMessages(this.agents.all()),
      parameterCount: this.admission?.parameterCount ?? 0,
      rollout: this.rollout?.state,
      places: this.publishing?.states ?? [],
      drift: this.base && { version: this.base.version, ...this.agents.drift(this.base.digest) },
    }
  }

  async #saveVersion(record: VersionRecord): Promise<void> {
    await writeRecord(join(this.directory, 'versions', `${record.version}.json`), record)
  }

  #phase(): { phase: ModelState_Phase; reason: string; message: string } {
    const { admission, trouble } = this
    if (admission?.outcome === 'Ready') return { phase: ModelState_Phase.READY, reason: '', message: '' }
    if (admission) return { ...pick(admission), phase: ModelState_Phase.REFUSED }
    if (trouble) return { ...pick(trouble), phase: ModelState_Phase.UNREACHABLE }
    return { phase: ModelState_Phase.ADMITTING, reason: '', message: '' }
  }
}

function pick({ reason, message }: { reason: string; message: string }): { reason: string; message: string } {
  return { reason, message }
}

export function unknownModel(uid: string): ModelState {
  const phase = ModelState_Phase.UNKNOWN
  return { uid, phase, reason: '', message: '', versions: [], agents: [], parameterCount: 0, places: [] }
}

export function toModelVersion(record: VersionRecord): ModelVersion {
  const { version, digest, size, parentDigest, createdMs, campaign, round, metrics, participants, samples } =
    record
  const from = { campaign, round, metrics, participants, samples }
  return { version, digest, size, parentDigest, createdUnixMs: createdMs, ...from }
}

/** Changes when the model is admitted or refused, cannot be read, has a new version, or is published; not by what agents say. */
export function stageOfModel({ admission, trouble, latest, rollout, publishing }: Model): string {
  const { step, reason } = rollout?.state ?? {}
  const places = publishing?.states
  return JSON.stringify([admission?.outcome, trouble?.reason, latest?.version, step, reason, places])
}
