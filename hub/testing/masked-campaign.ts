// Plays the operator of a campaign with secure aggregation.
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { protectedTraining } from '#federation/coordinator/testing/protection.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import type {
  CampaignPlan,
  CampaignState,
  ControlClient,
  RoundPlan,
} from '#federation/wire/generated/tributary.ts'
import { createClients, type Endpoint } from './clients.ts'
import { applyCampaign, applyModel, getCampaign } from './control.ts'
import { operatorToken } from './fakes.ts'
import { modelPlan } from './scenario.ts'

export interface MaskedCampaignOptions {
  readonly endpoint: () => Endpoint
  /** The hub's volume. */
  readonly directory: string
  readonly protection: Protection
  /** By node. */
  readonly certificates: ReadonlyMap<string, string | undefined>
}

export class MaskedCampaign {
  readonly #options: MaskedCampaignOptions
  #clients: ReturnType<typeof createClients> | undefined

  constructor(options: MaskedCampaignOptions) {
    this.#options = options
  }

  /** By default, round 1 needs all nodes and has ten minutes. */
  async apply(round: Partial<RoundPlan> = {}, changes: Partial<CampaignPlan> = {}): Promise<void> {
    const { protection, certificates } = this.#options
    const nodes = [...certificates.keys()]
    const sizes = { minimumUpdates: nodes.length, population: nodes.length, rounds: 10_000 }
    const plan = campaignPlan({
      training: protectedTraining(protection),
      participants: [...certificates].map(([node, certificate]) => ({
        node,
        pod: `pod-${node}`,
        certificate,
      })),
      round: { round: 1, attempt: 1, participants: nodes, deadlineSeconds: 600, ...sizes, ...round },
      ...changes,
    })
    await this.#call(async (control) => {
      await applyModel(control, modelPlan({ servingNodes: [] }), operatorToken)
      await applyCampaign(control, plan, operatorToken)
    })
  }

  async state(): Promise<CampaignState> {
    return this.#call(async (control) => getCampaign(control, { uid: CAMPAIGN }, operatorToken))
  }

  async readParameters(digest: string): Promise<Float32Array> {
    const bytes = await new BlobStore(this.#options.directory).read(digest)
    return new Float32Array(Uint8Array.from(bytes).buffer)
  }

  /** The next call connects again. */
  close(): void {
    this.#clients?.close()
    this.#clients = undefined
  }

  async #call<T>(work: (control: ControlClient) => Promise<T>): Promise<T> {
    this.#clients ??= createClients(this.#options.endpoint())
    try {
      return await work(this.#clients.control)
    } catch (error) {
      // The old connection would back off.
      this.close()
      throw error
    }
  }
}
