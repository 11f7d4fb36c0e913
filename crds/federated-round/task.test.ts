import { describe, expect, it } from 'vitest'
import { minimalRound } from '../testing/manifests.ts'
import { FederatedRoundSpec } from './federated-round.ts'

describe('a manifest without newer fields', () => {
  // The hub's completion records are keyed by a digest of the stored spec.
  it('gets no default that 0.2.0 did not fill in', () => {
    const spec = FederatedRoundSpec.parse(minimalRound({ until: { metric: 'loss', atMost: 1 } }).spec)
    expect(spec).not.toHaveProperty('task')
    expect(spec.until).toStrictEqual({ metric: 'loss', atMost: 1 })
    expect(spec.evaluation).toStrictEqual({ holdoutFraction: 0.2, deadlineSeconds: 120 })
  })
})
