// What each type of labels gets and gives. All throw an UnreadableError or a MismatchError that quotes no name.
import type { DatasetConfiguration } from '../../configuration.ts'
import type { FeatureTable } from '../../named-inputs.ts'
import type { FileList } from '../file-list.ts'
import type { SkipLog } from '../skip-log.ts'
import type { MaskColors } from '../../media/mask.ts'
import type { ReadFailure } from '../encoded-files.ts'
import { MismatchError, UnreadableError, describeError } from '../../table/errors.ts'

/** Files on disk, or inside other files. */
export type Files = Pick<FileList, 'count' | 'getName' | 'getStamp'> & {
  read(index: number): Uint8Array | ReadFailure | Promise<Uint8Array | ReadFailure>
}

export interface Folder {
  readonly root: string
  /** The glob pattern, relative to the root. */
  readonly pattern: string
  readonly files: Files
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
  readonly groups?: Float64Array | undefined
  /** See EncodedFiles. */
  readonly columns?: FeatureTable | undefined
  /** `indices` has each sample's mask in `files`. */
  readonly masks?: {
    readonly files: FileList
    readonly indices: Uint32Array
    readonly colors: MaskColors | undefined
  }
}

/** Names the file of labels in its errors. */
export function rethrowFor(title: string): (error: unknown) => never {
  return (error) => {
    if (error instanceof MismatchError) throw new MismatchError(`${title}: ${error.message}`)
    const isAbsent = (error as NodeJS.ErrnoException).code === 'ENOENT'
    const hint = isAbsent ? '; the path is relative to hostPath, and case matters' : ''
    throw new UnreadableError(`${title}: ${describeError(error)}${hint}`)
  }
}
