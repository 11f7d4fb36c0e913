// Stops a collector whose DeviceProfile is gone. If a KubeEdge node is offline while a pod and its namespace are
// deleted, it never learns of that and keeps running the pod. A rejected token does not prove a deletion, because the
// token may merely have expired, so the collector stops only if the hub confirms that the profile is gone.
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { Metadata } from '@grpc/grpc-js'
import type { Logger } from 'pino'

import { createHubClient } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { CollectionClient, type ProfileFound } from '#federation/wire/generated/tributary.ts'
import { writeFileDurably } from '#util/files/records.ts'
import { sleep } from '#util/sleep.ts'

interface Options {
  readonly hub: HubEndpoint
  /** UID of the DeviceProfile. */
  readonly profile: string
  /** Unix milliseconds. */
  readonly now: () => number
  readonly log: Logger
  readonly signal: AbortSignal
}

const TIMEOUT_MS = 30_000
const RECHECK_MS = 5 * 60_000

/** An empty file that marks the collector as stopped. It is in an emptyDir, so it survives restarts and reboots. */
const getMarkerPath = (profile: string): string => join(tmpdir(), `orphaned-${profile}.v1`)

/** Shuts the collector down if its profile is gone. The restarted container then waits in `waitWhileOrphaned`. */
export async function stopIfOrphaned(options: Options, shutdown: AbortController): Promise<void> {
  if ((await askHub(options)) !== 'gone') return
  await writeFileDurably(getMarkerPath(options.profile), '').catch((error: unknown) =>
    options.log.warn({ error: String(error) }, 'failed to record that the DeviceProfile is gone'),
  )
  shutdown.abort(new Error('the DeviceProfile no longer exists'))
}

/** If `stopIfOrphaned` has stopped this collector, waits until its profile exists again, as after a restore of etcd. */
export async function waitWhileOrphaned(options: Options): Promise<void> {
  const { profile, log, signal } = options
  if (!existsSync(getMarkerPath(profile))) return
  log.warn('the DeviceProfile no longer exists, so this collector is idle; remove its pod from the node')
  while ((await askHub(options)) !== 'exists') await sleep(RECHECK_MS, signal)
  await rm(getMarkerPath(profile))
}

async function askHub({ hub, profile, now, log }: Options): Promise<'exists' | 'gone' | 'unknown'> {
  // A rejected token normally triggers this call, so disable that handler here to avoid a loop.
  const client = createHubClient(CollectionClient, { ...hub, onTokenRejected: () => {} })
  try {
    const { promise, resolve, reject } = Promise.withResolvers<ProfileFound>()
    client.findProfile({ profile }, new Metadata(), { deadline: now() + TIMEOUT_MS }, (error, found) =>
      error ? reject(error) : resolve(found),
    )
    return (await promise).isGone ? 'gone' : 'exists'
  } catch (error) {
    log.warn({ error: String(error) }, 'failed to ask the hub whether the DeviceProfile exists')
    return 'unknown'
  } finally {
    client.close()
  }
}
