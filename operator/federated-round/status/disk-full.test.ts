// When the hub's disk is full, the campaign stops progressing, reports why, and warns once.
import { describe, expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { aHubState, aRoundState, anObservation } from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import { deriveEvents } from './events.ts'

const message = 'the disk has 1.0 MiB free; an update of 2.0 MiB must leave 9.0 MiB for records and merging'

function statusIn(phase: Phase, full = true): FederatedRoundStatus {
  const current = aRoundState({ phase, ...(full && { reason: 'DiskFull', message }) })
  const { status } = decide(anObservation({ hub: aHubState({ current }) }))
  if (!status) throw new Error('unreachable: a round that is not deleted has a status')
  return status
}

describe.each([Phase.COLLECTING, Phase.MERGING, Phase.EVALUATING])('full hub disk in phase %s', (phase) => {
  it('reports the free and required space in the conditions', () => {
    const { conditions } = statusIn(phase)
    for (const type of ['Progressing', 'Ready']) {
      expect(conditions?.find((one) => one.type === type)).toMatchObject({
        status: 'False',
        reason: 'DiskFull',
        message: `round 1: ${message}; accepted updates are kept; free up disk space to resume the round`,
      })
    }
  })

  it('warns once, and clears the condition when space is freed', () => {
    const full = statusIn(phase)
    const healthy = statusIn(phase, false)
    const warned = deriveEvents(healthy, full).filter(({ reason }) => reason === 'DiskFull')
    expect(warned).toMatchObject([{ type: 'Warning' }])
    expect(deriveEvents(full, full)).toEqual([])
    const progressing = healthy.conditions?.find(({ type }) => type === 'Progressing')
    expect(progressing).toMatchObject({ status: 'True', reason: 'RoundRunning' })
  })
})

it('reports why the hub cannot publish a version yet', () => {
  const current = aRoundState({ round: 3, phase: Phase.DONE, message: 'it needs more memory' })
  const { status } = decide(anObservation({ hub: aHubState({ current }) }))
  expect(status?.conditions?.find(({ type }) => type === 'Progressing')?.message).toBe(
    'round 3 is being published: it needs more memory',
  )
})

it('reports why the hub cannot open the first round yet', () => {
  const { status } = decide(anObservation({ hub: aHubState({ problem: 'the disk has 0 bytes free' }) }))
  expect(status?.conditions?.find(({ type }) => type === 'Progressing')?.message).toBe(
    'round 1, attempt 1: starting with 3 nodes; the hub cannot open the round yet: the disk has 0 bytes free',
  )
})
