// `tributary restore`. It changes nothing until the whole backup is verified, and every step can be repeated. The hub
// stays stopped until the accounts and objects are back, so it cannot release a round that no budget has counted.
import { isOlderRelease } from '#federation/releases.ts'
import { sanitize } from '#insights/sanitize.ts'
import { type KubeObject, toKey } from '#operator/kube/types.ts'
import { sumBy } from '#util/sum.ts'
import { formatBytes } from '#util/text/bytes.ts'
import { formatList } from '#util/text/shorten.ts'
import { ClusterReader } from '../cluster/reader.ts'
import { askOnTerminal } from '../init/question.ts'
import { ignoreClosedPipe } from '../output/print.ts'
import * as chart from './installation.ts'
import {
  clearPending,
  type KeyLocation,
  type KeyPlan,
  planKeys,
  replaceMisdirectedPods,
  restartKeyUsers,
  writeKeys,
} from './keys.ts'
import * as objects from './objects.ts'
import { decidePlacement, ensureClaim, type HubPlacement, locateHub } from './placement.ts'
import { type BackupPart, PARTS } from './parts.ts'
import { type Backup, openBackup } from './source.ts'
import { replaceVolume } from './volume.ts'

export interface RestoreFlags extends chart.BackupFlags {
  only?: BackupPart[]
  yes?: true
}

interface RestorePlan {
  readonly backup: Backup
  readonly parts: readonly BackupPart[]
  readonly address: string
  readonly placement: HubPlacement
  readonly keys: KeyPlan
  readonly objects: objects.ObjectPlan
}

const MAX_LISTED = 10

const print = (line: string): boolean => process.stdout.write(`${sanitize(line)}\n`)
const listNames = (items: readonly KubeObject[]): string =>
  formatList(
    items.map(({ metadata }) => toKey(metadata)),
    MAX_LISTED,
  )
const stopsHub = ({ parts, keys }: RestorePlan): boolean =>
  parts.includes('volume') || keys.restored.length > 0

export async function runRestore(path: string, flags: RestoreFlags, now: () => number): Promise<void> {
  ignoreClosedPipe()
  await using files = new AsyncDisposableStack()
  const backup = await openBackup(path, flags.only ?? PARTS, files)
  print(
    backup.description
      ? `The backup of ${backup.description.createdAt} is intact.`
      : 'The backup is readable. A directory has no checksums.',
  )
  using reader = new ClusterReader({ ...flags, requestTimeout: 60 })
  const { client } = reader
  const namespace = await chart.checkRights(client, flags)
  if (flags.only?.join() === 'keys' && !(await chart.findHub(client, namespace))) {
    await restoreKeysFirst({ client, namespace }, backup, () => confirm(path, flags))
    return
  }
  const installation = await chart.findInstallation(client, flags, namespace)
  const plan = await planRestore(installation, backup, flags)
  if (stopsHub(plan) && plan.placement.commands.length > 0) {
    print("The hub's node is lost. Make sure that it is powered off, and run:")
    for (const command of plan.placement.commands) print(`  ${command}`)
    throw new Error('nothing was changed; move the hub with these commands, and repeat the restore')
  }
  for (const line of [
    ...describeVolume(plan),
    ...describeKeys(plan),
    ...describeObjects(plan),
    ...describeVersions(plan),
  ])
    print(line)
  await confirm(path, flags)
  const failures = await restore(installation, plan, now)
  for (const [object, cause] of failures)
    print(`Could not restore ${objects.describeObject(object)}: ${cause}`)
  if (failures.size > 0)
    throw new Error(`${failures.size} objects are missing; remove the cause, and repeat with --only objects`)
  print('Restored. Check the result with: tributary status -A')
}

/** Before the chart is installed, so that no agent ever starts with other keys. */
async function restoreKeysFirst(
  location: KeyLocation,
  backup: Backup,
  ask: () => Promise<void>,
): Promise<void> {
  const keys = await planKeys(location, backup.secrets, true)
  print(
    `Keys: write ${keys.restored.length} Secrets into namespace ${location.namespace}, which has no hub yet.`,
  )
  await ask()
  await writeKeys(location, keys)
  await clearPending(location, keys)
  print('Restored the keys. Install the chart, and then restore the rest.')
}

export const isNewerRelease = (release: string, installed: string): boolean =>
  installed !== '' && isOlderRelease(installed, release)

async function planRestore(
  installation: chart.HubInstallation,
  backup: Backup,
  { only }: RestoreFlags,
): Promise<RestorePlan> {
  const parts = only ?? PARTS
  const { release = '' } = backup.description ?? {}
  if (isNewerRelease(release, installation.release))
    throw new Error(
      `the backup is from release ${release}, but ${installation.release} is installed; upgrade the chart first`,
    )
  if (parts.join() !== 'objects' && chart.findDataVolume(installation).emptyDir)
    throw new Error(
      'stopping the hub would erase its EmptyDir volume; change hub.persistence.type, or pass --only objects',
    )
  const location = await locateHub(installation)
  return {
    backup,
    parts,
    address: location.address,
    placement: decidePlacement(location),
    keys: await planKeys(installation, parts.includes('keys') ? backup.secrets : [], only?.join() === 'keys'),
    objects: await objects.planObjects(installation.client, parts.includes('objects') ? backup.objects : []),
  }
}

function describeVolume({ backup, placement }: RestorePlan): string[] {
  if (!backup.volume) return []
  const { abandonedHost, abandonedClass, missingClass } = placement
  const size = formatBytes(sumBy(backup.volume.entries, (entry) => entry.size))
  return [
    `Volume: replace all of the hub's data (${size} in the backup). Campaigns that have advanced since then fail.`,
    ...(abandonedHost ? [`Volume: delete the claim of the old volume on node ${abandonedHost}.`] : []),
    ...(abandonedClass === undefined
      ? []
      : [
          `Volume: delete the claim of the old volume in storage class "${abandonedClass}", because the chart names another class.`,
        ]),
    ...(missingClass
      ? [
          `Volume: the chart names the storage class "${missingClass}", which does not exist. Create it, or correct hub.persistence.storageClassName, and repeat the move.`,
        ]
      : []),
  ]
}

function describeKeys({ keys: { restored, newer } }: RestorePlan): string[] {
  const lines = newer.map(
    (name) => `Keys: keep ${name}, which was rotated after the backup; --only keys replaces it.`,
  )
  if (restored.length === 0) return lines
  return [
    ...lines,
    `Keys: replace ${restored.map(({ metadata }) => metadata.name).join(', ')}, and restart all of Tributary's pods.`,
    'Keys: agents that started with other keys may have deleted the versions that they could not verify.',
    'Keys: if you have rotated them since the backup, this restores retired keys, so rotate them again.',
  ]
}

function describeObjects({ parts, objects: { missing, existing, patches } }: RestorePlan): string[] {
  if (!parts.includes('objects')) return []
  const byKind = Map.groupBy(missing, ({ kind }) => kind)
  return [
    `Objects: create ${missing.length}, and keep ${existing} that exist.`,
    ...[...byKind].map(([kind, items]) => `  ${kind}: ${listNames(items)}`),
    ...patches.map(
      ({ name, labels, annotations }) =>
        `  Namespace ${name} gets back ${Object.keys({ ...labels, ...annotations }).join(', ')}.`,
    ),
    ...missing.flatMap((object) => {
      const caveat = objects.findCaveat(object)
      return caveat ? `  ${objects.describeObject(object)} ${caveat}.` : []
    }),
  ]
}

function describeVersions({ parts, objects: { missing, replaced } }: RestorePlan): string[] {
  const created = parts.includes('volume') ? [] : missing.filter(objects.isTrainedModel)
  const lines = created.map(
    (model) =>
      `  ${objects.describeObject(model)} returns untrained if its deletion removed its versions. In that case, restore without --only instead.`,
  )
  return lines.concat(
    replaced.flatMap((model) => {
      const { namespace = '', name } = model.metadata
      const patch = JSON.stringify({ spec: { recovery: { adopt: objects.getHistoryUid(model) } } })
      return [
        `  ${objects.describeObject(model)} was recreated, so it will not get the backup's versions. For those, delete it before a full restore, or if it is untrained, run afterward:`,
        `    kubectl -n ${namespace} patch edgemodel ${name} --type=merge -p '${patch}'`,
      ]
    }),
  )
}

async function confirm(path: string, { yes }: RestoreFlags): Promise<void> {
  if (yes) return
  if (path === '-' || !process.stdin.isTTY)
    throw new Error('nothing was changed; to restore this, pass --yes')
  if (!/^y(es)?$/i.test((await askOnTerminal('Restore this? [y/N]')).trim()))
    throw new Error('nothing was changed')
}

async function restore(
  installation: chart.HubInstallation,
  plan: RestorePlan,
  now: () => number,
): Promise<Map<KubeObject, string>> {
  const { client } = installation
  const { backup, parts, keys, placement } = plan
  try {
    const raised = parts.join() === 'keys' ? [] : await objects.raiseAccounts(client, backup.objects)
    if (raised.length > 0) print(`Added the backup's spending to the PrivacyBudgets ${listNames(raised)}.`)
    if (!stopsHub(plan)) return await objects.createObjects(client, plan.objects)
    print('Stopping the hub. Agents keep serving.')
    await chart.setHubStopped(installation, true)
    for (const pod of [chart.HUB_POD, chart.BACKUP_POD, chart.RESTORE_POD])
      await chart.removePod(installation, pod)
    await writeKeys(installation, keys)
    if (backup.volume) {
      await ensureClaim(installation, placement)
      await using volume = await chart.mountVolume(installation, chart.RESTORE_POD)
      await replaceVolume(volume, backup.volume)
    }
    if (keys.restored.length > 0) await restartKeyUsers(installation, keys, now())
    const failures = await objects.createObjects(client, plan.objects)
    await startHub(installation, plan)
    return failures
  } catch (error) {
    print('The restore is incomplete, and the hub may be stopped. Remove the cause, and repeat the command.')
    throw error
  }
}

async function startHub(
  installation: chart.HubInstallation,
  { address, placement }: RestorePlan,
): Promise<void> {
  print('Starting the hub.')
  await chart.setHubStopped(installation, false)
  const replaced = await replaceMisdirectedPods(installation, address)
  if (replaced > 0) print(`Deleted ${replaced} pods that had the hub's old address.`)
  if (placement.cordoned.length > 0)
    print(`The hub starts after: kubectl uncordon ${placement.cordoned.join(' ')}`)
  else await chart.waitForPod(installation, chart.HUB_POD)
}
