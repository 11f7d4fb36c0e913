// Counts the nodes that serve a personalized model and those that serve the global one. Pure.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { ModelState } from '#federation/wire/generated/tributary.ts'
import { truncate } from '#util/text/shorten.ts'
import { nodesByName } from '../runtime/nodes.ts'
import type { NodeView } from '../runtime/types.ts'
import type { Observation } from './types.ts'

const MAX_REJECTIONS = 10

export function buildPersonalizationStatus(
  { personalizedCampaigns = [] }: Pick<Observation, 'personalizedCampaigns'>,
  { agents, versions }: Pick<ModelState, 'agents' | 'versions'>,
  serving: readonly NodeView[],
): Pick<EdgeModelStatus, 'personalization'> {
  const expected = new Set(
    versions.filter(({ campaign }) => personalizedCampaigns.includes(campaign)).map(({ version }) => version),
  )
  if (!agents.some(({ personal, version }) => personal !== undefined || expected.has(version))) return {}
  const nodes = nodesByName(serving)
  const loaded = agents.filter(({ node, version }) => version > 0 && nodes.has(node))
  const personalized = loaded.filter(({ personal }) => personal && personal.round > 0).length
  const rejections = loaded
    .flatMap(({ node, version, personal }) =>
      personal?.reason
        ? { node, version, reason: personal.reason, message: truncate(personal.message, 512) }
        : [],
    )
    .sort((a, b) => (a.node < b.node ? -1 : 1))
  return {
    personalization: {
      personalized,
      global: loaded.length - personalized,
      ...(rejections.length > 0 && {
        rejected: rejections.length,
        rejections: rejections.slice(0, MAX_REJECTIONS),
      }),
    },
  }
}
