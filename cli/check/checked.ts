import { existsSync, statSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import type { Fields } from '#crds/validation/schema.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import { findManifests, MANIFESTS_DIR } from '#local/folder/manifests.ts'

/** A valid object and the file that contains it. */
export interface Checked {
  readonly file: string
  readonly object: Fields
}

/** Returns the objects of one kind as manifests that have a namespace and know their file. */
export function listOfKind<Spec>(valid: readonly Checked[], kind: string): (Checked & Manifest<Spec>)[] {
  return valid
    .filter(({ object }) => object['kind'] === kind)
    .map((checked) => {
      const manifest = checked.object as unknown as Manifest<Spec>
      const { namespace = 'default' } = manifest.metadata
      return { ...manifest, ...checked, metadata: { ...manifest.metadata, namespace } }
    })
}

export async function listFiles(path: string): Promise<readonly string[]> {
  return existsSync(path) && statSync(path).isDirectory() ? (await findManifests(path)).files : [path]
}

export function listModelDirs(file: string): string[] {
  const dir = dirname(file)
  return basename(dir) === MANIFESTS_DIR ? [dir, dirname(dir)] : [dir]
}
