// Short hashes of the parts of a spec, used to detect later edits. Pure. Statuses and pods store these hashes, so do
// not change what is hashed: after an upgrade, the operator would report edits that nobody made.
import { hash } from 'node:crypto'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import { servesPersonalized } from '#crds/federated-round/personalization.ts'
import { memoize } from '#util/memoize.ts'
import { toSortedJson } from '#util/sorted-json.ts'

const hashValue = (value: unknown): string => hash('sha256', toSortedJson(value)).slice(0, 8)

/** A backup restores ended campaigns as suspended, and `publishAnyway` also applies after the end. */
const UNHASHED_FIELDS = ['suspend', 'publishAnyway']

/** Hashes each top-level field of the spec. */
export const hashFields = memoize((spec: FederatedRoundSpec): Record<string, string> => {
  const fields = Object.entries<unknown>(spec).filter(
    ([name, value]) => !UNHASHED_FIELDS.includes(name) && value !== undefined,
  )
  return Object.fromEntries(fields.map(([name, value]) => [name, hashValue(value)]))
})

/** Hashes the settings that a user can edit, but that an existing training pod does not pick up. */
export const hashPodSettings = memoize((spec: FederatedRoundSpec): string => {
  const { template, maxOfflineSeconds, publish } = spec
  const handsOverEachRound = servesPersonalized(spec) ? publish === 'EveryRound' : undefined
  return hashValue({ template, maxOfflineSeconds, handsOverEachRound })
})

/** Hashes the settings that a user can edit, but that an existing edge controller's pod does not pick up. */
export function hashControllerSettings({
  template,
  hierarchy,
  maxOfflineSeconds,
}: FederatedRoundSpec): string {
  const { nodeSelector, port, resources, priorityClassName } = getZoneSettings(hierarchy)?.controller ?? {}
  const { tolerations, imagePullSecrets } = template
  return hashValue({
    nodeSelector,
    port,
    resources,
    priorityClassName,
    tolerations,
    imagePullSecrets,
    maxOfflineSeconds,
  })
}
