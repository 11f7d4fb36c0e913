// Records in which rounds each node's updates were merged. The hub itself retains only the newest rounds.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'

export interface LoggedCampaign {
  readonly campaign: Campaign
  /** The learning rate of each round. */
  readonly learningRates: Map<number, number>
  /** By node: the rounds that its merged updates were trained from, oldest first. */
  readonly rounds: Map<string, number[]>
}

export class MergeLog {
  readonly #campaigns = new Map<string, LoggedCampaign>()

  readonly add = (campaign: Campaign, { number, attempt, commit }: Round): void => {
    const logged: LoggedCampaign = this.get(campaign.uid) ?? {
      campaign,
      learningRates: new Map(),
      rounds: new Map(),
    }
    this.#campaigns.set(campaign.uid, logged)
    logged.learningRates.set(number, attempt.learningRate)
    for (const { participant, trainedFrom = number } of commit?.updates ?? []) {
      const rounds = logged.rounds.get(participant) ?? []
      rounds.push(trainedFrom)
      logged.rounds.set(participant, rounds)
    }
  }

  get(uid = ''): LoggedCampaign | undefined {
    return this.#campaigns.get(uid)
  }
}
