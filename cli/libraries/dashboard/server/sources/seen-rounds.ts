// Remembers the rounds that have passed through a status and are not yet in the record. A status has ten rounds, and a
// fast campaign finishes more than that between two writes of its record.
import { MAX_RECORDED_ROUNDS } from '#crds/campaign-record/limits.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { CampaignSource } from '#insights/campaign-source.ts'
import type { Campaign } from '#insights/snapshot.ts'

type Rounds = NonNullable<FederatedRoundStatus['history']>

export class SeenRounds {
  /** By the campaign's UID, newest first. */
  readonly #rounds = new Map<string, Rounds>()

  add({ metadata: { uid = '' }, status }: Campaign): void {
    const current = status?.history ?? []
    const oldest = current.at(-1)?.round ?? 0
    const earlier = (this.#rounds.get(uid) ?? []).filter(({ round }) => round < oldest)
    this.#rounds.set(uid, [...current, ...earlier].slice(0, MAX_RECORDED_ROUNDS))
  }

  /** Drops the rounds up to `last`, which a record covers; by default, all. */
  forget(uid: string, last = Infinity): void {
    const kept = (this.#rounds.get(uid) ?? []).filter(({ round }) => round > last)
    if (kept.length > 0) this.#rounds.set(uid, kept)
    else this.#rounds.delete(uid)
  }

  /** Appends the remembered rounds to the campaign's `status.history`. */
  complete(source: CampaignSource): CampaignSource {
    const { campaign } = source
    const current = campaign?.status?.history ?? []
    const oldest = current.at(-1)?.round ?? 0
    const earlier = this.#rounds.get(campaign?.metadata.uid ?? '')?.filter(({ round }) => round < oldest)
    if (!campaign || !earlier?.length) return source
    const status = { ...campaign.status, history: [...current, ...earlier] }
    return { ...source, campaign: { ...campaign, status } }
  }
}
