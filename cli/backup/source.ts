// Opens a backup, and verifies all of it: an archive, a pipe, or a directory that was made by hand.
import { createReadStream } from 'node:fs'
import { type FileHandle, mkdtempDisposable, open, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as z from 'zod'
import type { KubeObject } from '#operator/kube/types.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import * as archive from './archive.ts'
import { OBJECT_TYPES } from './objects.ts'
import type { BackupPart } from './parts.ts'
import type { VolumeContent } from './volume.ts'

export interface Backup {
  /** A directory has none. */
  readonly description?: archive.BackupDescription
  readonly secrets: readonly KubeObject[]
  readonly objects: readonly KubeObject[]
  readonly volume?: VolumeContent
}

const SavedObject = z.looseObject({
  apiVersion: z.string(),
  kind: z.enum(['Secret', ...OBJECT_TYPES.map(({ kind }) => kind)]),
  metadata: z.looseObject({ name: z.string() }),
})

/** @param resources gets the files that must stay open until the volume is restored */
export async function openBackup(
  path: string,
  parts: readonly BackupPart[],
  resources: AsyncDisposableStack,
): Promise<Backup> {
  if (path === '-' && process.stdin.isTTY)
    throw new Error('the standard input is a terminal; name a file, or use a pipe')
  try {
    const stats = path === '-' ? undefined : await stat(path)
    if (stats?.isDirectory()) return await openDirectory(path, parts, resources)
    const file = stats?.isFile() ? resources.use(await open(path)) : await spool(path, resources)
    const { description, documents, entries } = await archive.readArchive(file)
    return {
      description,
      secrets: parseObjects('secrets.json', documents.get('secrets.json')),
      objects: parseObjects('objects.json', documents.get('objects.json')),
      ...(parts.includes('volume') && {
        volume: { entries, bytes: archive.readVolumeBytes(file, archive.VOLUME_PREFIX) },
      }),
    }
  } catch (error) {
    const name = path === '-' ? 'the standard input' : path
    throw new Error(`cannot restore ${name}: ${getErrorMessage(error)}; nothing was changed`, {
      cause: error,
    })
  }
}

/** A pipe can be read only once. The copy has no name, so its keys cannot be left behind. */
async function spool(path: string, resources: AsyncDisposableStack): Promise<FileHandle> {
  const directory = await mkdtempDisposable(join(tmpdir(), 'tributary-restore-'))
  const file = resources.use(
    await open(join(directory.path, 'backup'), 'wx+', 0o600).finally(() => directory.remove()),
  )
  for await (const chunk of path === '-' ? process.stdin : createReadStream(path))
    await file.appendFile(chunk as Buffer)
  return file
}

async function openDirectory(
  path: string,
  parts: readonly BackupPart[],
  resources: AsyncDisposableStack,
): Promise<Backup> {
  const read = async (name: string): Promise<KubeObject[]> =>
    parseObjects(name, (await readFileBounded(join(path, name), archive.MAX_DOCUMENT_BYTES)).toString())
  // A volume needs the accounts among the objects.
  const objects = parts.some((part) => part !== 'keys') ? await read('objects.json') : []
  const secrets = parts.includes('keys') ? await read('secrets.json') : []
  if (!parts.includes('volume')) return { objects, secrets }
  const file = resources.use(await open(join(path, 'hub.tar.gz')))
  const entries = await archive.listPlainVolume(file)
  return { objects, secrets, volume: { entries, bytes: archive.readVolumeBytes(file, './') } }
}

/** Reads the output of several `kubectl get -o json`, each of which is an object or a list. */
function parseObjects(name: string, text: string | undefined): KubeObject[] {
  if (text === undefined) throw new Error(`it lacks ${name}`)
  try {
    return text
      .split(/\n(?=\{)/)
      .filter((document) => document.trim() !== '')
      .map((document) => JSON.parse(document) as { items?: unknown[] })
      .flatMap((document) => document.items ?? [document])
      .map((object) => SavedObject.parse(object))
  } catch (error) {
    // A syntax error quotes the text, which may be a private key.
    const cause = error instanceof SyntaxError ? 'it is not JSON' : getErrorMessage(error)
    throw new Error(`${name} is damaged: ${cause}`, { cause: error })
  }
}
