// The archive of `tributary backup`. The scripts that save and restore the hub's volume run locally here, not in a pod.
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Archives from '#cli/backup/archive.ts'
import type * as Objects from '#cli/backup/objects.ts'
import type * as Sources from '#cli/backup/source.ts'
import type * as Local from '#cli/backup/testing/local-volume.ts'
import type * as Volumes from '#cli/backup/volume.ts'

import { pack, unpack } from '../../folders/packed.ts'
import type { Formats, Load } from '../format.ts'
import { createCampaign } from './campaign.ts'
import { CAMPAIGN } from './values.ts'

const ARCHIVE = 'tributary.tar.gz'
const DESCRIPTION = { release: '0.5.0', createdAt: '2026-01-01T00:00:00.000Z' }
const METADATA = { name: 'sample', uid: 'u1' }
const SECRET = { apiVersion: 'v1', kind: 'Secret', metadata: METADATA, data: { 'key.pem': 'a2V5' } }
/** The blob's path is too long for a plain tar header. */
const BLOB = `blobs/${'a'.repeat(64)}/${'b'.repeat(64)}`

const toList = (items: object[]): string => `${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}\n`
const loadVolumes = async (load: Load) => await load<typeof Volumes>('cli/backup/volume.ts')

async function openVolume(load: Load, root: string): Promise<Volumes.Volume> {
  return (await load<typeof Local>('cli/backup/testing/local-volume.ts')).createLocalVolume(root)
}

export const BACKUP_FORMATS: Formats = {
  'a backup': {
    write: async (load, folder) => {
      const { FORMAT_VERSION, packArchive } = await load<typeof Archives>('cli/backup/archive.ts')
      const { OBJECT_TYPES } = await load<typeof Objects>('cli/backup/objects.ts')
      await using root = await mkdtempDisposable(join(folder, 'volume-'))
      await unpack({ [BLOB]: { json: 'weights' }, 'models/': null }, root.path)
      await createCampaign(load, join(root.path, 'campaigns', CAMPAIGN), {})
      const objects = OBJECT_TYPES.map(({ apiVersion, kind }) => ({ apiVersion, kind, metadata: METADATA }))
      const documents = {
        'values.yaml': 'agent:\n  surge: true\n',
        'secrets.json': toList([SECRET]),
        'objects.json': toList(objects),
      }
      using snapshot = await (await loadVolumes(load)).takeSnapshot(await openVolume(load, root.path))
      const archive = packArchive({ formatVersion: FORMAT_VERSION, ...DESCRIPTION }, documents, snapshot)
      await writeFile(join(folder, ARCHIVE), archive)
      await snapshot.finish()
    },
    read: async (load, folder) => {
      const { openBackup } = await load<typeof Sources>('cli/backup/source.ts')
      await using resources = new AsyncDisposableStack()
      const { volume, ...documents } = await openBackup(
        join(folder, ARCHIVE),
        ['volume', 'objects', 'keys'],
        resources,
      )
      const root = join(folder, 'restored')
      await mkdir(root)
      if (volume) await (await loadVolumes(load)).replaceVolume(await openVolume(load, root), volume)
      return { ...documents, volume: await pack(root) }
    },
  },
}
