// `tributary rollback-check`: reads the objects and prints what stands in the way of a rollback. It changes nothing.
import { listAdditions } from '#crds/releases/additions.ts'
import { sanitize, toSafeJson } from '#insights/sanitize.ts'
import { ApiError } from '#operator/kube/errors.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import {
  deviceProfiles,
  edgeModels,
  type FederatedRoundResource,
  federatedRounds,
  privacyBudgets,
  sites,
} from '#operator/runtime/custom-resources.ts'
import { ClusterReader, type ReaderFlags } from '../cluster/reader.ts'
import { listObstacles, type Obstacle } from './obstacles.ts'
import { listOpenSettings } from './open-settings.ts'

export interface RollbackFlags extends ReaderFlags {
  to: string
  output?: 'json'
}

/** As for `status --fail-on`. Status 1 means that the check itself failed. */
const FOUND_STATUS = 3

/** CampaignRecords are left out: an older release only omits their newer numbers, and nothing can be done about it. */
const TYPES: readonly ResourceType<KubeObject>[] = [
  edgeModels,
  federatedRounds,
  deviceProfiles,
  privacyBudgets,
  sites,
]

export async function checkRollback(flags: RollbackFlags): Promise<void> {
  using reader = new ClusterReader(flags)
  const { to, namespace } = flags
  const obstacles: Obstacle[] = []
  for (const type of TYPES.filter(({ namespaced }) => namespaced || namespace === undefined)) {
    const objects = await reader.list(type, { namespace }).catch((error: unknown) => {
      const { cause } = error as Error
      // With crds.install: false, an installation may lack the later kinds.
      if (type !== edgeModels && cause instanceof ApiError && cause.status === 404) return []
      throw error
    })
    obstacles.push(...objects.flatMap((object) => listObstacles(type.kind, object, listAdditions(type.kind))))
    if (type === federatedRounds)
      obstacles.push(...(objects as FederatedRoundResource[]).flatMap(listOpenSettings))
  }
  const text = flags.output ? toSafeJson({ to, obstacles }) : formatObstacles(obstacles, flags)
  process.stdout.write(`${text.trimEnd()}\n`)
  if (obstacles.length > 0) process.exitCode = FOUND_STATUS
}

function formatObstacles(obstacles: readonly Obstacle[], { to, namespace }: RollbackFlags): string {
  const scope = namespace === undefined ? '' : ` in namespace ${namespace}`
  if (obstacles.length === 0) return `Release ${to} understands every object${scope}.`
  const byObject = Map.groupBy(
    obstacles,
    (each) => `${each.kind} ${each.namespace ? `${each.namespace}/` : ''}${each.name}`,
  )
  const blocks = [...byObject].flatMap(([object, found]) => [
    '',
    object,
    ...[...Map.groupBy(found, ({ remedy }) => remedy)].flatMap(([remedy, fields]) => [
      ...fields.map(({ field }) => `  ${field}`),
      `    ${remedy}`,
    ]),
  ])
  return [`Release ${to} would not understand these objects${scope}:`, ...blocks].map(sanitize).join('\n')
}
