// Copies a finished campaign for retraining. The copy's name has the due time, so retries cannot duplicate it.
import { hash } from 'node:crypto'
import {
  API_VERSION,
  COPY_OF_LABEL,
  PURPOSE_ANNOTATION,
  REASON_ANNOTATION,
  RETRAINS_ANNOTATION,
} from '#crds/common/names.ts'
import type { Applied } from '#operator/kube/types.ts'
import type { EdgeModel } from '../runtime/types.ts'
import type { FederatedRoundResource } from '../runtime/custom-resources.ts'
import type { CampaignView } from './types.ts'
import { inheritDefaults } from '#crds/federated-round/old-defaults.ts'

/** The maximum length of a FederatedRound name, minus a suffix such as `-20261222-0200`. */
const MAX_PREFIX_LENGTH = 63 - 14

/** Uses UTC because a local time can occur twice when daylight saving time ends. */
export function getCopyName(original: string, dueMs: number): string {
  const time = new Date(dueMs).toISOString().replace(/[-:]/g, '').replace('T', '-').slice(0, 13)
  return `${shortenName(original)}-${time}`
}

function shortenName(name: string): string {
  return name.length <= MAX_PREFIX_LENGTH
    ? name
    : `${name.slice(0, MAX_PREFIX_LENGTH - 9).replace(/[-.]+$/, '')}-${hash('sha256', name).slice(0, 8)}`
}

export function buildCampaignCopy(
  { name: original, spec, written = spec, hasOldDefaults, purpose }: CampaignView,
  model: EdgeModel,
  { name, reason }: { name: string; reason: string },
): Applied<FederatedRoundResource> {
  // The user has accepted one worse result, and not all later ones.
  const { publishAnyway: _once, ...inherited } = written
  const owner = { apiVersion: API_VERSION, kind: 'EdgeModel', name: model.name, uid: model.uid }
  return {
    apiVersion: API_VERSION,
    kind: 'FederatedRound',
    metadata: {
      name,
      namespace: model.namespace,
      // Do not copy the original's labels: a tool that claims objects by label might prune the copy.
      labels: { [COPY_OF_LABEL]: original },
      annotations: {
        [REASON_ANNOTATION]: reason,
        [RETRAINS_ANNOTATION]: 'true',
        ...inheritDefaults(hasOldDefaults),
        // A site's approval covers the purpose.
        ...(purpose && { [PURPOSE_ANNOTATION]: purpose }),
      },
      ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: false }],
    },
    spec: { ...inherited, suspend: false },
  }
}
