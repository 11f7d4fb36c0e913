// Decides where a container trainer may run: the chart must allow it, and the node's data set must opt in. Pure.
import { getContainerTrainer, getCampaignType } from '#crds/federated-round/spec-access.ts'
import { memoize } from '#util/memoize.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { selectsNode } from '#operator/runtime/nodes.ts'
import { explainNotAllowed } from '../allowed-trainers.ts'
import type { Observation } from '../types.ts'

/** Why the chart does not allow the campaign's trainer. Undefined if it does, and for the built-in engine. */
export function findChartDenial({ campaign, allowedTrainers = [] }: Observation): string | undefined {
  const trainer = getContainerTrainer(campaign.spec)
  return trainer && explainNotAllowed(allowedTrainers, trainer, campaign.namespace)
}

/** Undefined if at least one profile opts in. The campaign then runs without the nodes of the others. */
export function findDatasetDenial(observed: Observation): string | undefined {
  const offers = listOffers(observed)
  if (offers.length === 0 || offers.some(({ isAllowed }) => isAllowed)) return undefined
  return describeDenial(observed, offers.map(({ name }) => name).join(', '))
}

/** Explains, by node name, which nodes are left out because their data set does not opt in. */
export const getDeniedNodes = memoize((observed: Observation): ReadonlyMap<string, string> => {
  const offers = listOffers(observed)
  const denied = new Map<string, string>()
  if (offers.every(({ isAllowed }) => isAllowed)) return denied
  for (const node of observed.nodes) {
    const { name, labels } = node
    if (!matchesSelector(observed.campaign.spec.participants.nodeSelector, labels)) continue
    // As in findCandidates, the first profile that matches a node decides.
    const offer = offers.find(({ selection }) => selectsNode(selection, observed.campaign.namespace, node))
    if (offer && !offer.isAllowed) denied.set(name, describeDenial(observed, offer.name))
  }
  return denied
})

function listOffers({ campaign: { spec }, profiles }: Observation) {
  if (!getCampaignType(spec).runsUserCode) return []
  return spec.participants.profiles
    .flatMap((name) => profiles.filter((profile) => profile.name === name))
    .flatMap(({ name, spec: selection }) => {
      const dataset = selection.datasets.find((entry) => entry.name === spec.dataset)
      return dataset ? [{ name, selection, isAllowed: dataset.allowTrainers === true }] : []
    })
}

function describeDenial({ campaign }: Observation, profiles: string): string {
  return `data set ${campaign.spec.dataset} of DeviceProfile ${profiles} is closed to container trainers: set allowTrainers: true on it, if they may read its files`
}
