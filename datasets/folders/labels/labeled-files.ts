// What each type of labels gets and gives. All throw an UnreadableError or a MismatchError that quotes no name.
import type { DatasetConfiguration } from '../../configuration.ts'
import type { FeatureTable } from '../../named-inputs.ts'
import type { FileList } from '../file-list.ts'
import type { SkipLog } from '../skip-log.ts'

export interface Folder {
  readonly root: string
  /** The glob pattern, relative to the root. */
  readonly pattern: string
  readonly files: FileList
  readonly configuration: DatasetConfiguration
  readonly log: SkipLog
  readonly signal?: AbortSignal | undefined
}

export interface LabeledFiles {
  /** The files that are samples, ascending. */
  readonly indices: Uint32Array
  readonly labelColumns: readonly string[]
  /** One row per sample, before `encodeLabels`. */
  readonly labels: Float32Array
  readonly weights?: Float32Array | undefined
  /** See EncodedFiles. */
  readonly columns?: FeatureTable | undefined
  /** `indices` has each sample's mask in `files`. */
  readonly masks?: { readonly files: FileList; readonly indices: Uint32Array }
}
