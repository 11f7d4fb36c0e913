// `tributary backup`. The order of the reads makes the archive consistent without stopping anything:
//
// 1. Campaigns, so that one that has completed in the archive also has its result in the volume.
// 2. The volume, at one instant.
// 3. All other objects. A round is charged before it is released, so the accounts cover all that the volume has.
import { createWriteStream, rmSync } from 'node:fs'
import { rename, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { gunzipSync } from 'node:zlib'
import { stringify } from 'yaml'
import { BACKUP_LEASE } from '#crds/common/names.ts'
import { sanitize } from '#insights/sanitize.ts'
import { decodeSecret } from '#operator/bootstrap/keyring.ts'
import { leases, pods, secrets } from '#operator/kube/resources.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { federatedRounds } from '#operator/runtime/custom-resources.ts'
import { getErrorMessage } from '#util/errors.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { sumBy } from '#util/sum.ts'
import { formatBytes } from '#util/text/bytes.ts'
import { ClusterReader } from '../cluster/reader.ts'
import { FORMAT_VERSION, packArchive } from './archive.ts'
import * as chart from './installation.ts'
import { readKeys } from './keys.ts'
import { isSaved, listKind, readObjects } from './objects.ts'
import { takeSnapshot, type Volume } from './volume.ts'

const MAX_RELEASE_BYTES = 64 * 2 ** 20

const report = (line: string): boolean => process.stderr.write(`${sanitize(line)}\n`)
const toList = (items: KubeObject[]): string =>
  `${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}\n`

export async function runBackup(path: string, flags: chart.BackupFlags, now: () => number): Promise<void> {
  await checkTarget(path)
  using reader = new ClusterReader({ ...flags, requestTimeout: 60 })
  const { client } = reader
  const installation = await chart.findInstallation(client, flags, await chart.checkRights(client, flags))
  await using volume = await openVolume(installation)
  const campaigns = await listKind(client, federatedRounds)
  const createdAt = new Date((await reader.readTime()) ?? now()).toISOString()
  using snapshot = await takeSnapshot(volume)
  const found = await readObjects(client, campaigns)
  const objects = found.filter(isSaved)
  const keys = await readKeys(installation)
  const documents = {
    ...(await readValues(installation)),
    'secrets.json': toList(keys),
    'objects.json': toList(objects),
  }
  const description = { formatVersion: FORMAT_VERSION, release: installation.release, createdAt }
  const archive = packArchive(description, documents, snapshot)
  await (path === '-' ? pipeline(archive, process.stdout, { end: false }) : writeAtomically(path, archive))
  await snapshot.finish()
  await recordBackup(installation, createdAt)
  const size = formatBytes(sumBy(snapshot.entries, (entry) => entry.size))
  report(
    `Saved the hub's volume (${size}), ${objects.length} objects and ${keys.length} Secrets as of ${createdAt}.`,
  )
  if (found.length > objects.length)
    report(
      `Skipped ${found.length - objects.length} objects that a retraining created or that are being deleted.`,
    )
}

async function checkTarget(path: string): Promise<void> {
  if (path === '-' && process.stdout.isTTY)
    throw new Error('the standard output is a terminal; name a file, or use a pipe')
  if (path === '-') return
  if ((await stat(path).catch(ignoreMissing))?.isFile() === false)
    throw new Error(`${path} is not a regular file; name a file, or - for the standard output`)
  if (!(await stat(dirname(path)).catch(ignoreMissing)))
    throw new Error(`the directory ${dirname(path)} does not exist`)
}

async function openVolume(installation: chart.HubInstallation): Promise<Volume & AsyncDisposable> {
  const { client, namespace, hub } = installation
  if (hub.spec.replicas === 0) {
    if (hub.metadata.annotations?.[chart.RESTORING_ANNOTATION])
      throw new Error('a restore is running or was interrupted; finish it with tributary restore')
    if (chart.findDataVolume(installation).emptyDir)
      throw new Error('the hub is stopped, so its EmptyDir volume is gone')
    await chart.removePod(installation, chart.HUB_POD)
    return chart.mountVolume(installation, chart.BACKUP_POD)
  }
  const pod = await client.get(pods, { namespace, name: chart.HUB_POD })
  if (!pod?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True'))
    throw new Error(
      `the hub is not ready; see tributary why hub. To back up a hub that cannot start, first stop it: kubectl -n ${namespace} scale statefulset tributary-hub --replicas=0`,
    )
  return {
    ...chart.accessVolume(installation, chart.HUB_POD),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

/** Helm stores a release as gzipped JSON in base64. `config` has the user's values. */
async function readValues({
  client,
  namespace,
  helmName,
}: chart.HubInstallation): Promise<Record<string, string>> {
  const labelSelector = `owner=helm,name=${helmName},status=deployed`
  const { release } = decodeSecret((await client.listAll(secrets, { namespace, labelSelector })).at(-1))
  if (release === undefined) {
    report(
      `Skipped the chart's values, because Helm has no deployed release ${helmName} here. Keep them yourself.`,
    )
    return {}
  }
  const text = gunzipSync(Buffer.from(release, 'base64'), { maxOutputLength: MAX_RELEASE_BYTES }).toString()
  // Helm reads YAML 1.1, in which a string such as "yes" needs quotes.
  return {
    'values.yaml': stringify((JSON.parse(text) as { config?: object }).config ?? {}, { version: '1.1' }),
  }
}

async function writeAtomically(path: string, bytes: AsyncIterable<Buffer>): Promise<void> {
  const partial = `${path}.${process.pid}.partial`
  const remove = (): void => rmSync(partial, { force: true })
  const interrupt = (signal: NodeJS.Signals): void => {
    remove()
    process.kill(process.pid, signal)
  }
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
  try {
    await pipeline(bytes, createWriteStream(partial, { flags: 'wx', mode: 0o600, flush: true }))
    await rename(partial, path)
    await fsyncPath(dirname(path))
  } finally {
    remove()
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  }
}

async function recordBackup({ client, namespace }: chart.HubInstallation, createdAt: string): Promise<void> {
  const { apiVersion, kind } = leases
  // A Lease requires microseconds.
  const spec = { renewTime: createdAt.replace('Z', '000Z') }
  await client
    .apply(leases, { apiVersion, kind, metadata: { namespace, name: BACKUP_LEASE }, spec })
    .catch((error: unknown) =>
      report(`The backup is complete, but status will not show it: ${getErrorMessage(error)}`),
    )
}
