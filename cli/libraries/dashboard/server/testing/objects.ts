// Objects with a status, for tests and the benchmark.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'

const START_MS = Date.parse('2026-01-02T03:00:00Z')

/** The status of a running campaign after this many rounds. */
export function createCampaignStatus(finished: number): FederatedRoundStatus {
  const history = Array.from({ length: Math.min(10, finished) }, (_, index) => {
    const round = finished - index
    return {
      round,
      updates: 2,
      wanted: 2,
      samples: 100,
      evaluations: 2,
      metrics: { loss: 1 / round },
      completedAt: new Date(START_MS + round * 1000).toISOString(),
    }
  })
  const metric = (1 / finished).toFixed(3)
  return { observedGeneration: 1, phase: 'Running', round: finished + 1, metricName: 'loss', metric, history }
}

/** Version 2 is stable, and followed version 1. */
export function createModelStatus(rollout: Partial<EdgeModelStatus['rollout']> = {}): EdgeModelStatus {
  const createdAt = new Date(START_MS).toISOString()
  return {
    observedGeneration: 1,
    versions: [3, 2, 1].map((version) => ({ version, digest: `sha256:${'0'.repeat(64)}`, createdAt })),
    rollout: { stableVersion: 2, previousVersion: 1, heldNodes: 0, ...rollout },
  }
}
