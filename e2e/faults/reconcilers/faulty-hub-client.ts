// The hub client of one operator instance. Injects faults, and fails every call after that instance crashes.
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import type {
  CampaignIdentity,
  CampaignPlan,
  CampaignState,
  CollectionRequest,
  CollectionState,
  ModelPlan,
  ModelState,
  ModelVersion,
  PlanningState,
  PublishRequest,
} from '#federation/wire/generated/tributary.ts'
import type { HubClient, HubListener } from '#operator/hub-client/hub-client.ts'
import type { ScriptedHub } from '#operator/testing/scripted-hub.ts'

export type HubFate = 'pass' | 'refuse' | 'loseAnswer' | 'crashBefore' | 'crashAfter'

export interface FaultyHubOptions {
  hub: ScriptedHub
  fate: (method: string, detail: string) => HubFate
  crash: () => void
  /** Called before the hub receives a plan. `opens` is true if the plan contains a round. */
  planned: (uid: string, opens: boolean) => void
  /** Called with the campaign's state after the hub has applied a plan. */
  onApplied: (state: CampaignState) => void
}

export class FaultyHubClient implements HubClient {
  readonly #options: FaultyHubOptions
  #dead = false

  constructor(options: FaultyHubOptions) {
    this.#options = options
  }

  die(): void {
    this.#dead = true
  }

  applyModel(plan: ModelPlan): Promise<void> {
    return this.#call('applyModel', '', () => {
      this.#options.planned(plan.uid, false)
      return this.#options.hub.applyModel(plan)
    })
  }

  getModel(uid: string): Promise<ModelState> {
    return this.#call('getModel', '', () => this.#options.hub.getModel(uid))
  }

  deleteModel(uid: string): Promise<void> {
    return this.#call('deleteModel', '', () => this.#options.hub.deleteModel(uid))
  }

  orphanModel(uid: string): Promise<void> {
    return this.#call('orphanModel', '', () => this.#options.hub.orphanModel(uid))
  }

  async applyCampaign(plan: CampaignPlan): Promise<void> {
    if (plan.completion !== undefined) return this.#record(plan)
    const { round } = plan
    const detail = round ? `round ${String(round.round)}.${String(round.attempt)}` : 'finished'
    return this.#call('applyCampaign', detail, async () => {
      this.#options.planned(plan.uid, round !== undefined)
      await this.#options.hub.applyCampaign(plan)
      this.#options.onApplied(await this.#options.hub.getCampaign(plan.uid))
    })
  }

  getCampaign(uid: string): Promise<CampaignState> {
    return this.#call('getCampaign', '', () => this.#options.hub.getCampaign(uid))
  }

  getCompletion(identity: CampaignIdentity): Promise<string | undefined> {
    return this.#call('getCompletion', '', () => this.#options.hub.getCompletion(identity))
  }

  readRounds(uid: string, afterRound: number): Promise<LoggedRound[]> {
    return this.#call('readRounds', '', () => this.#options.hub.readRounds(uid, afterRound))
  }

  deleteCampaign(uid: string, options: { orphaned: boolean }): Promise<void> {
    return this.#call('deleteCampaign', '', () => this.#options.hub.deleteCampaign(uid, options))
  }

  publishVersion(request: PublishRequest): Promise<ModelVersion> {
    const detail = `round ${String(request.round)}`
    return this.#call('publishVersion', detail, () => this.#options.hub.publishVersion(request))
  }

  getPlanning(): Promise<PlanningState> {
    return this.#call('getPlanning', '', () => this.#options.hub.getPlanning())
  }

  applyTwinPlan(): Promise<void> {
    return this.#call('applyTwinPlan', '', () => this.#options.hub.applyTwinPlan())
  }

  readCollection(request: CollectionRequest): Promise<CollectionState> {
    return this.#call('readCollection', '', () => this.#options.hub.readCollection(request))
  }

  watch(listener: HubListener, signal: AbortSignal): Promise<void> {
    const alive: HubListener = {
      onChange: (change) => {
        if (!this.#dead) listener.onChange(change)
      },
      onReconnect: () => {
        if (!this.#dead) listener.onReconnect()
      },
    }
    return this.#options.hub.watch(alive, signal)
  }

  close(): void {
    this.#dead = true
  }

  /** Applies a plan that only updates the hub's record of the campaign. */
  #record(plan: CampaignPlan): Promise<void> {
    return this.#call('applyCampaign', 'record', () => {
      this.#options.planned(plan.uid, false)
      return this.#options.hub.applyCampaign(plan)
    })
  }

  async #call<T>(method: string, detail: string, work: () => Promise<T>): Promise<T> {
    if (this.#dead) throw unavailable()
    const fate = this.#options.fate(method, detail)
    if (fate === 'crashBefore') this.#options.crash()
    if (fate === 'crashBefore' || fate === 'refuse') throw unavailable()
    const answer = await work()
    if (fate === 'crashAfter') this.#options.crash()
    if (fate === 'crashAfter' || fate === 'loseAnswer') throw unavailable()
    return answer
  }
}

function unavailable(): Error {
  return new Error('UNAVAILABLE: injected fault')
}
