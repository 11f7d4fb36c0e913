// A fake hub for reconciler tests. It stores plans, returns scripted states and can simulate an outage.
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import {
  CampaignState,
  Change_Kind as ChangeKind,
  CollectionState,
  EvaluationSummary,
  ModelState,
  ModelState_Phase as Phase,
  ModelVersion,
  RoundState,
  RoundState_Phase,
  TierState,
} from '#federation/wire/generated/tributary.ts'
import type {
  CampaignIdentity,
  CampaignPlan,
  Change,
  CollectionRequest,
  ModelPlan,
  PlanningState,
  PublishRequest,
} from '#federation/wire/generated/tributary.ts'
import type { HubClient, HubListener } from '#operator/hub-client/hub-client.ts'

interface Campaign {
  plan: CampaignPlan
  state: CampaignState
}

const NO_LISTENER: HubListener = { onChange: () => undefined, onReconnect: () => undefined }

export class ScriptedHub implements HubClient {
  readonly campaigns = new Map<string, Campaign>()
  readonly models = new Map<string, { plan: ModelPlan; state: ModelState }>()
  readonly orphanedModels = new Set<string>()
  /** Completion records by namespace and name. */
  readonly completions = new Map<string, CampaignPlan>()
  /** Round logs by campaign UID. A campaign without one behaves as on a hub of 0.2.0. */
  readonly roundLogs = new Map<string, LoggedRound[]>()
  readonly #collections = new Map<string, CollectionState>()
  silent = false
  #listener: HubListener = NO_LISTENER

  applyModel(plan: ModelPlan): Promise<void> {
    return this.#respond(() => {
      const known = this.models.get(plan.uid)
      const state =
        known?.state ??
        ModelState.fromPartial({
          uid: plan.uid,
          phase: Phase.READY,
          versions: [{ version: 1, digest: 'sha256:1' }],
        })
      this.models.set(plan.uid, { plan, state })
      if (!known) this.#notify(ChangeKind.MODEL, plan)
    })
  }

  getModel(uid: string): Promise<ModelState> {
    return this.#respond(
      () =>
        this.models.get(uid)?.state ??
        ModelState.fromPartial({
          uid,
          phase: Phase.UNKNOWN,
        }),
    )
  }

  deleteModel(uid: string): Promise<void> {
    return this.#respond(() => {
      this.models.delete(uid)
    })
  }

  orphanModel(uid: string): Promise<void> {
    return this.#respond(() => {
      if (this.models.has(uid)) this.orphanedModels.add(uid)
    })
  }

  /** Opens the planned round. Repeating the same attempt has no effect. */
  applyCampaign(plan: CampaignPlan): Promise<void> {
    if (plan.completion !== undefined)
      return this.#respond(() => {
        this.completions.set(`${plan.namespace}/${plan.name}`, plan)
      })
    return this.#respond(() => {
      const known = this.campaigns.get(plan.uid)
      const before =
        known?.state ??
        CampaignState.fromPartial({
          uid: plan.uid,
          namespace: plan.namespace,
          known: true,
          baseVersion: 1,
          modelUid: plan.modelUid,
        })
      const logged = this.roundLogs.get(plan.uid)?.at(-1)?.round ?? 0
      const isNew =
        plan.round &&
        plan.round.round > logged &&
        (plan.round.round !== before.current?.round || plan.round.attempt !== before.current.attempt)
      const state =
        plan.round && isNew
          ? { ...before, current: toOpenRound(plan.round), history: getHistory(before) }
          : before
      this.campaigns.set(plan.uid, { plan, state })
      if (isNew) this.#notify(ChangeKind.CAMPAIGN, plan)
    })
  }

  getCampaign(uid: string): Promise<CampaignState> {
    return this.#respond(() => ({
      ...(this.campaigns.get(uid)?.state ?? CampaignState.fromPartial({ uid })),
    }))
  }

  getCompletion({ namespace, name, specDigest }: CampaignIdentity): Promise<string | undefined> {
    return this.#respond(() => {
      const plan = this.completions.get(`${namespace}/${name}`)
      return plan?.specDigest === specDigest ? plan.completion : ''
    })
  }

  readRounds(uid: string, afterRound: number): Promise<LoggedRound[]> {
    return this.#respond(() =>
      (this.roundLogs.get(uid) ?? []).filter(({ round }) => round > afterRound).slice(0, 200),
    )
  }

  deleteCampaign(uid: string, { orphaned }: { orphaned: boolean }): Promise<void> {
    return this.#respond(() => {
      for (const [key, plan] of this.completions)
        if (plan.uid === uid && !orphaned) this.completions.delete(key)
      this.campaigns.delete(uid)
      this.roundLogs.delete(uid)
    })
  }

  publishVersion({ modelUid, campaign, round }: PublishRequest): Promise<ModelVersion> {
    return this.#respond(() => {
      const model = this.models.get(modelUid)
      if (!model) throw new Error(`no model ${modelUid}`)
      const known = model.state.versions.find(
        (version) => version.campaign === campaign && version.round === round,
      )
      const created =
        known ??
        ModelVersion.fromPartial({
          version: model.state.versions.length + 1,
          digest: `sha256:${round}`,
          campaign,
          round,
          createdUnixMs: 1e12,
        })
      if (!known) model.state = { ...model.state, versions: [created, ...model.state.versions] }
      const run = this.campaigns.get(campaign)
      if (run) run.state = { ...run.state, publishedRound: round, publishedVersion: created.version }
      this.#notify(ChangeKind.MODEL, model.plan)
      return created
    })
  }

  getPlanning(): Promise<PlanningState> {
    return this.#respond(() => ({ nodes: [] }))
  }

  readCollection({ profile }: CollectionRequest): Promise<CollectionState> {
    return this.#respond(() => this.#collections.get(profile) ?? CollectionState.fromPartial({}))
  }

  applyTwinPlan(): Promise<void> {
    return this.#respond(() => undefined)
  }

  watch(listener: HubListener, signal: AbortSignal): Promise<void> {
    // An operator that was stopped while it started would otherwise wait for an abort that has passed.
    if (signal.aborted) return Promise.resolve()
    this.#listener = listener
    this.#notifyAll()
    return new Promise((resolve) => {
      signal.addEventListener('abort', () => {
        resolve()
      })
    })
  }

  close(): void {
    this.#listener = NO_LISTENER
  }

  /** Ends the outage and reopens the change stream. */
  recover(): void {
    this.silent = false
    this.#listener.onReconnect()
    this.#notifyAll()
  }

  /** Ends the current round of the namespace's campaign. `changes` overrides fields of the round's state. */
  endRound(namespace: string, changes: Partial<RoundState> = {}): void {
    const campaign = this.requireCampaign(namespace)
    const current = RoundState.fromPartial({
      ...campaign.state.current,
      phase: RoundState_Phase.DONE,
      received: campaign.state.current?.wanted ?? 0,
      closedUnixMs: 1e12,
      metrics: { accuracy: 0.9, loss: 0.2 },
      ...changes,
    })
    campaign.state = { ...campaign.state, current }
    this.#notify(ChangeKind.CAMPAIGN, campaign.plan)
  }

  /** Finishes these rounds of the namespace's campaign at once and logs them. The one with the lowest loss is best. */
  logRounds(namespace: string, rounds: readonly LoggedRound[]): void {
    const campaign = this.requireCampaign(namespace)
    const log = [...(this.roundLogs.get(campaign.plan.uid) ?? []), ...rounds]
    this.roundLogs.set(campaign.plan.uid, log)
    const history = log.slice(-10).map(toDoneRound).reverse()
    const [lowest] = log.toSorted((a, b) => (a.metrics['loss'] ?? 0) - (b.metrics['loss'] ?? 0))
    const best = EvaluationSummary.fromPartial({ ...lowest, details: { confusion: [4, 1, 0, 4] } })
    campaign.state = { ...campaign.state, current: history[0], history, best, bestBy: 'loss' }
    this.#notify(ChangeKind.CAMPAIGN, campaign.plan)
  }

  /** Marks all edge controllers of the namespace's campaign as connected, except those listed in `silent`. */
  connectControllers(namespace: string, { silent = [] }: { silent?: readonly string[] } = {}): void {
    const campaign = this.requireCampaign(namespace)
    const tiers = campaign.plan.tiers.map(({ name, epoch }) =>
      TierState.fromPartial({ name, epoch, connected: !silent.includes(name), lastSeenUnixMs: 1e12 }),
    )
    campaign.state = { ...campaign.state, tiers }
    this.#notify(ChangeKind.CAMPAIGN, campaign.plan)
  }

  /** Updates the state of the namespace's model, for example with agent reports or a rejection. */
  report(namespace: string, changes: Partial<ModelState>): void {
    const model = [...this.models.values()].find(({ plan }) => plan.namespace === namespace)
    if (!model) throw new Error(`the hub has no model in namespace ${namespace}`)
    model.state = { ...model.state, ...changes }
    this.#notify(ChangeKind.MODEL, model.plan)
  }

  /** Sets the collector reports for a DeviceProfile. */
  collect(uid: string, reported: Partial<CollectionState>): void {
    this.#collections.set(uid, CollectionState.fromPartial(reported))
  }

  protected notify(uid: string): void {
    const plan = this.campaigns.get(uid)?.plan
    if (plan) this.#notify(ChangeKind.CAMPAIGN, plan)
  }

  requireCampaign(namespace: string): Campaign {
    const campaign = [...this.campaigns.values()].find(({ plan }) => plan.namespace === namespace)
    if (!campaign) throw new Error(`the hub has no campaign in namespace ${namespace}`)
    return campaign
  }

  #respond<T>(handler: () => T): Promise<T> {
    if (this.silent) return Promise.reject(new Error('UNAVAILABLE: simulated hub outage'))
    return Promise.resolve(handler())
  }

  /** Like the real hub, sends a new watcher one change for every known object. */
  #notifyAll(): void {
    for (const { plan } of this.models.values()) this.#notify(ChangeKind.MODEL, plan)
    for (const { plan } of this.campaigns.values()) this.#notify(ChangeKind.CAMPAIGN, plan)
  }

  #notify(
    kind: Change['kind'],
    { namespace, name, uid }: { namespace: string; name: string; uid: string },
  ): void {
    this.#listener.onChange({ kind, namespace, name, uid } satisfies Change)
  }
}

function toOpenRound(round: NonNullable<CampaignPlan['round']>): RoundState {
  const { participants, minimumUpdates } = round
  return RoundState.fromPartial({
    round: round.round,
    attempt: round.attempt,
    phase: RoundState_Phase.COLLECTING,
    participants,
    minimumUpdates,
    wanted: participants.length,
    deadlineUnixMs: 4e12,
  })
}

function toDoneRound({ round, updates, wanted, metrics, completedAt }: LoggedRound): RoundState {
  return RoundState.fromPartial({
    round,
    attempt: 1,
    phase: RoundState_Phase.DONE,
    received: updates,
    wanted,
    metrics,
    closedUnixMs: Date.parse(completedAt),
  })
}

function getHistory({ current, history }: CampaignState): RoundState[] {
  const isNew = current?.phase === RoundState_Phase.DONE && history[0]?.round !== current.round
  return isNew ? [current, ...history] : history
}
