// The collector's files that 0.6.0 added: a site's `readings/` and `certificates/`, and the marker of an orphaned pod.
import { X509Certificate } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'

import type * as Recall from '#edge-agent/collector/actuators/recent-rows.ts'
import type * as Orphaned from '#edge-agent/collector/orphaned.ts'
import type * as Clients from '#edge-agent/collector/sources/opcua/client.ts'
import type * as Writers from '#edge-agent/collector/store/writer.ts'
import type * as Profiles from '#site-agent/testing/profiles.ts'
import { PUMPS } from '#site-agent/testing/profiles.ts'

import { DAY_MS, type Formats, type Load } from '../format.ts'
import { openState } from './site-values.ts'

const PROFILE_UID = 'd0000000-0000-4000-8000-000000000001'

/** Returns the database in which the site looks for the readings of its data set. */
async function appendReading(load: Load, folder: string, timeMs: number): Promise<string> {
  const { aSiteProfile } = await load<typeof Profiles>('site-agent/testing/profiles.ts')
  const { Writer } = await load<typeof Writers>('edge-agent/collector/store/writer.ts')
  const { readings } = await openState(load, folder)
  const file = aSiteProfile({}, readings).datasets.get('live')?.path ?? ''
  await mkdir(readings, { recursive: true })
  const limits = { isStepped: false, retentionMs: DAY_MS, maximumBytes: 2 ** 20 }
  const writer = new Writer({ file, columns: PUMPS.properties.map(({ name }) => name), ...limits })
  writer.write([{ sensor: PUMPS.name, device: 'a', timeMs, values: [61.5, null] }], timeMs)
  writer.close()
  return file
}

/** Creates the OPC UA client's key and certificate unless they are stored, as a connection does. */
async function ensureCertificate(load: Load, folder: string): Promise<string> {
  const { createClient } = await load<typeof Clients>('edge-agent/collector/sources/opcua/client.ts')
  const { certificates: certificatesFolder } = await openState(load, folder)
  const options = { security: 'SignAndEncrypt', certificatesFolder, node: 'clinic' } as const
  const client = await createClient(
    options,
    {},
    'http://opcfoundation.org/UA/SecurityPolicy#Basic256Sha256' as never,
  )
  try {
    await client.createDefaultCertificate()
    return new X509Certificate(client.getCertificate()).fingerprint256
  } finally {
    await client.clientCertificateManager.dispose()
  }
}

/** A collector that finds its marker warns before it asks the hub. The log throws, so that no hub is needed. */
async function isOrphaned(load: Load, folder: string, profile: string): Promise<boolean> {
  const { waitWhileOrphaned } = await load<typeof Orphaned>('edge-agent/collector/orphaned.ts')
  const idle = new Error('the collector is idle')
  const log = {
    warn: () => {
      throw idle
    },
  }
  // The collector keeps the marker in its temporary directory.
  const { TMPDIR } = process.env
  process.env['TMPDIR'] = folder
  try {
    await waitWhileOrphaned({ profile, log } as never)
    return false
  } catch (error) {
    if (error !== idle) throw error
    return true
  } finally {
    if (TMPDIR === undefined) delete process.env['TMPDIR']
    else process.env['TMPDIR'] = TMPDIR
  }
}

export const COLLECTOR_FOLDER_FORMATS: Formats = {
  "a site's readings/": {
    write: async (load, folder) => {
      await appendReading(load, folder, 1000)
    },
    // Append first, to check that the collector can still write to the old database.
    read: async (load, folder) => {
      const { readRecentRows } = await load<typeof Recall>('edge-agent/collector/actuators/recent-rows.ts')
      const file = await appendReading(load, folder, 2000)
      const rows = readRecentRows(file, PUMPS as never, { rows: 9, among: 9, beforeMs: DAY_MS })
      return { file: relative(folder, file), rows }
    },
  },
  // A plant's servers trust this certificate, so a site that created another one would be locked out.
  // The sample's private key was generated for the recording, and nothing trusts it.
  "a site's certificates/": {
    write: async (load, folder) => {
      await ensureCertificate(load, folder)
    },
    read: ensureCertificate,
  },
  'orphaned-<profile>.v1': {
    write: async (_load, folder) => await writeFile(join(folder, `orphaned-${PROFILE_UID}.v1`), ''),
    read: async (load, folder) => ({
      marked: await isOrphaned(load, folder, PROFILE_UID),
      other: await isOrphaned(load, folder, 'other'),
    }),
  },
}
