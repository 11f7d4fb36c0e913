// Assignments as the operator makes them.
import { getOperatorType } from '#operator/federated-round/campaign-types/index.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import { NEWEST_REVISION } from '#federation/revision.ts'
import type { SiteAssignment } from '#federation/sites/documents.ts'

const withRows = (rows: object) => ({
  evaluation: { split: 'Random' },
  privacy: { guarantee: { type: 'Rows', epsilon: 3, delta: 1e-5, maxRounds: 2, rows } },
})
export const ROWS_SPEC = withRows({ samplingRate: 0.5 })
export const MIN_ROWS_SPEC = withRows({ minRows: 100 })
export const GROUPS_SPEC = withRows({ samplingRate: 0.5, groupBy: ['patient'] })
export const VISITS_DATA = {
  featureColumns: ['age', 'dose'],
  labelColumns: ['outcome'],
  labelClasses: ['well', 'ill'],
}

export function anAssignment(spec: object = {}, terms: object = {}, uid = 'c1'): SiteAssignment {
  const campaign = aCampaign({ rounds: 2, ...spec })
  const { training, task } = getOperatorType(campaign.spec).planWork({ campaign, model: {} }, NEWEST_REVISION)
  const all = {
    dataset: 'visits',
    data: VISITS_DATA,
    rounds: 2,
    plan: { training, task },
    model: 'risk',
    ...terms,
  }
  const base = training && { modelUid: 'm1', version: 0 }
  return {
    uid,
    namespace: 'study',
    name: uid,
    base,
    isSuspended: false,
    terms: JSON.parse(JSON.stringify(all)),
  }
}
