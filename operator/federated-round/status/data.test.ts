import { expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { FleetData } from '#federation/wire/generated/tributary.ts'
import { aHubState, aRoundState, anObservation } from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import { deriveEvents } from './events.ts'

const TOTALS = { nodes: 2, rows: 100, samples: 90 }

function statusWith(changes: Partial<FleetData>): FederatedRoundStatus {
  const data = FleetData.fromPartial({ ...TOTALS, ...changes })
  const { status } = decide(anObservation({ hub: aHubState({ current: aRoundState(), data }) }))
  if (!status) throw new Error('unreachable: a round that is not deleted has a status')
  return status
}

const dropping = (message: string) => ({
  skipped: { invalidTime: 5 },
  droppingNodes: 1,
  dropping: [{ node: 'a', message }],
})

it('shows only totals in status.data when no rows are skipped', () => {
  expect(statusWith({}).data).toEqual(TOTALS)
})

it('warns only once about a node that drops data, even if the dropped fraction changes', () => {
  const none = statusWith({})
  const first = statusWith(dropping('5 %'))
  const later = statusWith(dropping('6 %'))
  expect(first.data).toEqual({ ...TOTALS, ...dropping('5 %') })
  expect(deriveEvents(none, first)).toEqual([{ type: 'Warning', reason: 'DataDropped', note: 'a: 5 %' }])
  expect(deriveEvents(first, later)).toEqual([])
})
