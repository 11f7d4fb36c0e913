import type { Fields } from '#crds/validation/schema.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'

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
