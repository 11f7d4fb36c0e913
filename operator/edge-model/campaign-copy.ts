// A copy of an ended campaign, as the API server gets it. Pure. Its name has the time when it was due, so that it is made once,
// however often that is tried.
import { hash } from 'node:crypto'
import { API_VERSION, COPY_OF_LABEL, REASON_ANNOTATION } from '#crds/names.ts'
import type { Applied } from '#operator/kube/types.ts'
import type { EdgeModel } from '#operator/objects.ts'
import type { FederatedRoundResource } from '#operator/resources.ts'
import type { CampaignView } from './decision.ts'

/** What a FederatedRound may have, less `-20261222-0200`. */
const LONGEST_NAME = 63 - 14

/** In UTC, as a time of day may come twice where clocks go back. */
export function copyName(original: string, dueMs: number): string {
  const time = new Date(dueMs).toISOString().replace(/[-:]/g, '').replace('T', '-').slice(0, 13)
  return `${shortened(original)}-${time}`
}

function shortened(name: string): string {
  return name.length <= LONGEST_NAME
    ? name
    : `${name.slice(0, LONGEST_NAME - 9).replace(/[-.]+$/, '')}-${hash('sha256', name).slice(0, 8)}`
}

export function copyOf(
  { name: original, spec }: CampaignView,
  model: EdgeModel,
  { name, reason }: { name: string; reason: string },
): Applied<FederatedRoundResource> {
  const owner = { apiVersion: API_VERSION, kind: 'EdgeModel', name: model.name, uid: model.uid }
  return {
    apiVersion: API_VERSION,
    kind: 'FederatedRound',
    metadata: {
      name,
      namespace: model.namespace,
      // No others: they may say whose the original is, such as a tool's that would delete the copy.
      labels: { [COPY_OF_LABEL]: original },
      annotations: { [REASON_ANNOTATION]: reason },
      ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: false }],
    },
    spec: { ...spec, suspend: false },
  }
}
