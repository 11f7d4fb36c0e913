// One operator's connection to the scripted hub, which outlives operators. Calls can go wrong; after the operator's
// death nothing gets through any more.
import type {
  CampaignIdentity,
  CampaignPlan,
  CampaignState,
  CollectionRequest,
  CollectionState,
  ModelPlan,
  ModelState,
  ModelVersion,
  PublishRequest,
} from '#federation/wire/generated/tributary.ts'
import type { HubClient, HubNews } from '#operator/hub-client/hub-client.ts'
import type { ScriptedHub } from '#operator/testing/scripted-hub.ts'

export type HubFate = 'pass' | 'refuse' | 'loseAnswer' | 'crashBefore' | 'crashAfter'

export interface HubPortOptions {
  hub: ScriptedHub
  /** Decides what becomes of a call. */
  fate: (method: string, detail: string) => HubFate
  /** The operator dies. */
  crash: () => void
  /** Told of each plan before the hub takes it, and whether it has a round in it. */
  planned: (uid: string, opens: boolean) => void
  /** Told what the hub holds of a campaign after it took a plan. */
  took: (state: CampaignState) => void
}

export class HubPort implements HubClient {
  readonly #options: HubPortOptions
  #dead = false

  constructor(options: HubPortOptions) {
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
      this.#options.took(await this.#options.hub.getCampaign(plan.uid))
    })
  }

  getCampaign(uid: string): Promise<CampaignState> {
    return this.#call('getCampaign', '', () => this.#options.hub.getCampaign(uid))
  }

  getCompletion(identity: CampaignIdentity): Promise<string | undefined> {
    return this.#call('getCompletion', '', () => this.#options.hub.getCompletion(identity))
  }

  deleteCampaign(uid: string, options: { orphaned: boolean }): Promise<void> {
    return this.#call('deleteCampaign', '', () => this.#options.hub.deleteCampaign(uid, options))
  }

  publishVersion(request: PublishRequest): Promise<ModelVersion> {
    const detail = `round ${String(request.round)}`
    return this.#call('publishVersion', detail, () => this.#options.hub.publishVersion(request))
  }

  readCollection(request: CollectionRequest): Promise<CollectionState | undefined> {
    return this.#call('readCollection', '', () => this.#options.hub.readCollection(request))
  }

  watch(news: HubNews, signal: AbortSignal): Promise<void> {
    const alive: HubNews = {
      changed: (change) => {
        if (!this.#dead) news.changed(change)
      },
      returned: () => {
        if (!this.#dead) news.returned()
      },
    }
    return this.#options.hub.watch(alive, signal)
  }

  close(): void {
    this.#dead = true
  }

  /** Such a plan only updates the hub's record of the campaign. */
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
  return new Error('UNAVAILABLE: by the fault plan')
}
