import type { Fields } from '#crds/validation/schema.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'

/** A valid object and the file that contains it. */
export interface Checked {
  readonly file: string
  readonly object: Fields
}

export function toManifest<Spec>(object: Fields): Manifest<Spec> {
  const manifest = object as unknown as Manifest<Spec>
  return {
    ...manifest,
    metadata: { ...manifest.metadata, namespace: manifest.metadata.namespace ?? 'default' },
  }
}
