// The sizes from which the operator estimates a round.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { getNewestSumLength } from '#federation/coordinator/campaign/codec.ts'
import type { StartRecord } from '#federation/coordinator/store/records.ts'
import type { CampaignSizes } from '#federation/wire/generated/tributary.ts'

type Compiled = Pick<StartRecord, 'graphs' | 'parameters' | 'trainableCount' | 'sumLength'>

/** The sizes of campaigns that cannot start before their survey. A restarted hub compiles again. */
const earlySizes = new WeakMap<Campaign, CampaignSizes>()

export function getSizes(campaign: Campaign): CampaignSizes | undefined {
  return campaign.start ? measure(campaign, campaign.start) : earlySizes.get(campaign)
}

/** The operator asks for them with a plan that has no round. */
export function needsEarlySizes(campaign: Campaign): boolean {
  const { tracksNodes = false, round } = campaign.plan
  return tracksNodes && !round && !earlySizes.has(campaign)
}

export function setEarlySizes(campaign: Campaign, compiled: Compiled): void {
  earlySizes.set(campaign, measure(campaign, compiled))
}

function measure(
  campaign: Campaign,
  { graphs, parameters, trainableCount, sumLength }: Compiled,
): CampaignSizes {
  const { strategy, current } = campaign
  const vectorBytes = trainableCount * Float32Array.BYTES_PER_ELEMENT
  const sizes = {
    parameterBytes: parameters.size,
    updateBytes: parameters.size + strategy.sections.length * vectorBytes,
    graphBytes: Object.values(graphs).reduce((sum, blob) => sum + (blob?.size ?? 0), 0),
    trainableBytes: vectorBytes,
    stateBytes: strategy.sections.includes('control') ? vectorBytes : 0,
  }
  if (sumLength === undefined) return sizes
  // Both sizes change from round to round.
  return {
    ...sizes,
    parameterBytes: (current?.result?.parameters ?? current?.attempt.base ?? parameters).size,
    updateBytes: (getNewestSumLength(campaign) ?? sumLength) * Int32Array.BYTES_PER_ELEMENT,
  }
}
