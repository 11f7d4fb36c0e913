// Runs one model's rollout with a virtual clock and in-memory storage.
import { validateModelPlan, type CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { ModelPlan, type AnswerCount, type RolloutState } from '#federation/wire/generated/tributary.ts'
import { AgentStates, type AgentView } from '../../fleet/agent-states.ts'
import { Decider } from '../decider.ts'
import { RolloutFile, RolloutRecord } from '../rollout-file.ts'

export interface TestReport {
  readonly version: number
  readonly failure?: { readonly reason: string; readonly version: number } | undefined
  readonly counts?: AnswerCount[]
  readonly preparedVersion?: number
}

const fakeDigest = (version: number): string => (version > 0 ? `sha256:${version}` : '')

const PLAN = validateModelPlan(
  ModelPlan.fromPartial({
    uid: 'uid',
    namespace: 'city',
    name: 'traffic',
    storageUri: 'configmap://m/m.onnx',
  }),
)

/** Simulates a hub restart. As in agents.json, only each agent's last report that changed its state survives. */
class RestartableAgents extends AgentStates {
  readonly #saved = new Map<string, AgentView['record']>()
  #unseen = new Set<string>()
  #startedMs = 0

  restart(nowMs: number): void {
    this.#unseen = new Set(this.#saved.keys())
    this.#startedMs = nowMs
  }

  override of(node: string): AgentView {
    if (!this.#unseen.has(node)) return super.of(node)
    const flags = { isConnected: false, isReportStale: true, isUnseen: true }
    return { ...flags, record: this.#saved.get(node), silentSinceMs: this.#startedMs, details: undefined }
  }

  override report(...report: Parameters<AgentStates['report']>): ReturnType<AgentStates['report']> {
    const [{ node }] = report
    const change = super.report(...report)
    this.#unseen.delete(node)
    if (change === 'news') this.#saved.set(node, this.of(node).record)
    return change
  }
}

export class TestHub {
  readonly versions: VersionRecord[] = []
  readonly agents = new RestartableAgents('/unused')
  plan: CheckedModelPlan
  nowMs = 1_000_000
  /** The persisted rollout record. */
  stored: RolloutRecord | undefined
  decider: Decider

  constructor(servingNodes: readonly string[], spec: object) {
    this.plan = { ...PLAN, servingNodes: [...servingNodes] }
    this.apply(spec)
    this.decider = this.#start()
  }

  get latest(): VersionRecord | undefined {
    return this.versions.at(-1)
  }

  /** `selected` lists, for each step, the nodes that its nodeSelector matches. */
  apply(spec: object, { selected = [], held = [] }: { selected?: string[][]; held?: string[] } = {}): void {
    const steps = selected.flatMap((nodes, step) => ({ step, nodes }))
    this.plan = { ...this.plan, rollout: { rollout: JSON.stringify(spec), steps, heldNodes: held } }
  }

  publish(version = (this.latest?.version ?? 0) + 1): number {
    const blob = { digest: fakeDigest(version), size: 1 }
    const origin = { parentDigest: '', createdMs: 0, campaign: '', round: 0, participants: 1, samples: 1 }
    this.versions.push({ version, ...blob, ...origin, metrics: {}, manifest: blob })
    return version
  }

  report(node: string, { version, failure, counts = [], preparedVersion = 0 }: TestReport): void {
    const loaded = { node, version, digest: fakeDigest(version), lastReportMs: this.nowMs }
    const failed = {
      failureReason: failure?.reason ?? '',
      failureMessage: failure ? 'details' : '',
      failedVersion: failure?.version ?? 0,
    }
    this.agents.setConnected(node, true, this.nowMs)
    const details = { counts, heldSinceUnixMs: 0, preparedVersion, floorUnixMs: 0 }
    this.agents.report({ ...loaded, ...failed }, details)
    this.receive(node)
  }

  /** Simulates the node's answer to the hub's ping, which confirms that the candidate has reached the node. */
  receive(node: string): void {
    const target = this.decider.getTarget(node)
    this.agents.setReceived(node, target?.handling?.candidate ? target.version.version : undefined)
  }

  disconnect(node: string): void {
    this.agents.setConnected(node, false, this.nowMs)
  }

  restart(): void {
    for (const node of this.plan.servingNodes) this.disconnect(node)
    this.agents.restart(this.nowMs)
    this.decider = this.#start()
  }

  async decide(afterSeconds = 0): Promise<RolloutState> {
    this.nowMs += afterSeconds * 1000
    await this.decider.decide()
    if (!this.decider.state) throw new Error('the model has no version')
    return this.decider.state
  }

  desired(node: string): number {
    return this.decider.getTarget(node)?.version.version ?? 0
  }

  #start(): Decider {
    const store = (record?: RolloutRecord): Promise<void> => {
      this.stored = record
      return Promise.resolve()
    }
    const record = this.stored && RolloutRecord.parse(JSON.parse(JSON.stringify(this.stored)))
    const context = {
      clock: { now: () => this.nowMs },
      renew: () => Promise.resolve(),
      onDecided: () => undefined,
    }
    return new Decider(this, context, new RolloutFile({ write: store, remove: store }, record))
  }
}
