// `tributary rollback-check`: reads the objects and prints what stands in the way of a rollback. It changes nothing.
import { SHARED_NODES_LABEL } from '#crds/common/names.ts'
import { CAPABILITIES } from '#federation/capabilities/capabilities.ts'
import { sanitize, toSafeJson } from '#insights/sanitize.ts'
import { decodeSecret, KEY_KINDS, readKeyring } from '#operator/bootstrap/keyring.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { namespaces, secrets } from '#operator/kube/resources.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import {
  deviceProfiles,
  edgeModels,
  federatedRounds,
  privacyBudgets,
  sites,
} from '#operator/runtime/custom-resources.ts'
import { ClusterReader, type ReaderFlags } from '../cluster/reader.ts'
import { isNewer } from '../cluster/releases.ts'
import { listObstacles, type Obstacle } from './obstacles.ts'

export interface RollbackFlags extends ReaderFlags {
  to: string
  output?: 'json'
}

/** As for `status --fail-on`. Status 1 means that the check itself failed. */
const FOUND_STATUS = 3
const SHARED_NODES_SINCE = '0.5.0'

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
    obstacles.push(...objects.flatMap((object) => listObstacles(type.kind, object, to)))
  }
  obstacles.push(...(await listKeyObstacles(reader, flags)), ...(await listNamespaceObstacles(reader, flags)))
  const text = flags.output ? toSafeJson({ to, obstacles }) : formatObstacles(obstacles, flags)
  process.stdout.write(`${text.trimEnd()}\n`)
  if (obstacles.length > 0) process.exitCode = FOUND_STATUS
}

async function listNamespaceObstacles(
  reader: ClusterReader,
  { to, namespace }: RollbackFlags,
): Promise<Obstacle[]> {
  if (namespace !== undefined || !isNewer(SHARED_NODES_SINCE, to)) return []
  const labeled = await reader.list(namespaces, { labelSelector: `${SHARED_NODES_LABEL}=true` })
  return labeled.map(({ metadata: { name } }) => ({
    kind: 'Namespace',
    name,
    field: `the label ${SHARED_NODES_LABEL}`,
    since: SHARED_NODES_SINCE,
    remedy:
      'The older chart has no admission policies, so whoever may create pods here becomes root on the nodes. Withdraw that right until the next upgrade.',
  }))
}

async function listKeyObstacles(
  reader: ClusterReader,
  { to, namespace }: RollbackFlags,
): Promise<Obstacle[]> {
  const { since } = CAPABILITIES.keyRotation
  if (!isNewer(since, to)) return []
  const obstacles: Obstacle[] = []
  for (const [key, kind] of Object.entries(KEY_KINDS)) {
    for (const secret of await reader.list(secrets, {
      namespace,
      fieldSelector: `metadata.name=${kind.secret}`,
    })) {
      const entries = decodeSecret(secret)
      const found = { kind: 'Secret', namespace: secret.metadata.namespace, name: kind.secret, since }
      if (entries[kind.bundle] === undefined)
        obstacles.push({
          ...found,
          field: `${kind.bundle}: not set`,
          remedy: 'Add this entry, which the older operator needs.',
        })
      else if (readKeyring(kind, entries).trusted.length > 1)
        obstacles.push({
          ...found,
          field: `${kind.bundle}: several keys`,
          remedy: `Finish the rotation: tributary keys rotate ${key}`,
        })
    }
  }
  return obstacles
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
      ...fields.map(({ field, since }) => `  ${field} (since ${since})`),
      `    ${remedy}`,
    ]),
  ])
  return [`Release ${to} would not understand these objects${scope}:`, ...blocks].map(sanitize).join('\n')
}
