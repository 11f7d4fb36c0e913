import { describe, expect, it } from 'vitest'
import {
  aCampaign,
  aHubState,
  aNode,
  aProfile,
  aRoundState,
  anObservation,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'

const LABEL = 'topology.kubernetes.io/zone'

describe('edge controller bandwidth limit', () => {
  const profileWithLink = (place: string, bandwidth: string) => {
    const { spec } = aProfile()
    const nodeSelector = { matchLabels: { place } }
    return aProfile({ name: place, spec: { ...spec, nodeSelector, link: { bandwidth } } })
  }
  const at = (place: string, name: string, labels: object = {}) =>
    aNode(name, { labels: { [LABEL]: 'north', place, ...labels } })
  const gateways = { controller: { nodeSelector: { matchLabels: { gateway: 'yes' } } } }

  it.each([
    { what: "equals its node's limit", place: 'fast', rate: 500_000 },
    { what: 'is the lowest limit in the zone if its node does not train', place: 'office', rate: 50_000 },
    { what: 'is unset without transfer.linkFraction', place: 'fast', rate: undefined, transfer: {} },
  ])('$what', ({ place, rate, transfer = { linkFraction: 0.5 } }) => {
    const observed = anObservation({
      campaign: aCampaign({
        hierarchy: { type: 'Zones', zones: gateways },
        participants: { profiles: ['fast', 'slow'] },
        transfer,
      }),
      nodes: [at('fast', 'a'), at('slow', 'b'), at(place, 'c', { gateway: 'yes' })],
      profiles: [profileWithLink('fast', '1M'), profileWithLink('slow', '100k')],
      hub: aHubState({ current: aRoundState() }),
    })
    const [created] = decide(observed).actions.flatMap((action) =>
      action.kind === 'createEdgeController' ? [action.edgeController] : [],
    )
    expect(created?.node).toBe('c')
    expect(created?.bytesPerSecond).toBe(rate)
  })
})
