// The four case types of the corpus. Cases are keyed by name, and the recordings use the same names.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** A model that a hub admits and an agent serves. The test request is generated from the model's metadata. */
export interface ModelCase {
  readonly onnx: Uint8Array
  /** JSON value of the EdgeModel's `inputs` and `outputs`, as the operator sends them to the hub. */
  readonly data?: object
  /** Size of each dynamic dimension. Defaults to 2. */
  readonly batch?: number
  /** If set, the model is also trained for one round on synthetic data. */
  readonly training?: {
    readonly features: number
    /** Number of regression targets. If unset, the labels are the classes 0 and 1. */
    readonly targets?: number
    readonly batchSize?: number
    readonly output?: string
  }
}

/** A data file, read with the training pod's reader. */
export interface DataCase {
  readonly content: string | Uint8Array
  /** Defaults to `samples.csv`. */
  readonly file?: string
  /** Fields of TRIBUTARY_DATASET in addition to `path` and `labelColumns: ['label']`. */
  readonly settings?: object
  /** The content of a second file, such as a log of events. `{labelTable}` in `settings` stands for its path. */
  readonly labelTable?: string
}

/** An HTTP request to an agent. The agent serves every corpus model under the name of the model's case. */
export interface RequestCase {
  /** Defaults to `/v2/models/dense/infer`. */
  readonly path?: string
  readonly headers?: Readonly<Record<string, string>>
  /** A request without a body uses GET. */
  readonly body?: string | Uint8Array
}

/** A command line, run in a fresh directory that contains `COMMAND_FILES`. */
export interface CommandCase {
  /** The entry file, relative to the checkout, followed by space-separated arguments. */
  readonly line: string
  /** How to compare stdout: `json` ignores prose, `csv` compares every cell, and `help` only flag and command names. */
  readonly prints?: 'json' | 'csv' | 'help'
}

export function readCorpusFile(name: string): Buffer {
  return readFileSync(join(import.meta.dirname, 'files', name))
}
