// The four kinds of cases in the corpus. Each list is keyed by the name under which the recordings have the case.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Admitted by a hub and asked once through an agent, with inputs that are made from its metadata. */
export interface ModelCase {
  readonly onnx: Uint8Array
  /** JSON value of the EdgeModel's `inputs` and `outputs`, as the operator sends them to the hub. */
  readonly data?: object
  /** Size of each dimension that varies; 2 unless given. */
  readonly batch?: number
  /** Also trained for one round, on numbers that are made up for it. */
  readonly training?: {
    readonly features: number
    /** Of a regression; without it the labels are the classes 0 and 1. */
    readonly targets?: number
    readonly batchSize?: number
    readonly output?: string
  }
}

/** Read as a training pod reads it. */
export interface DataCase {
  readonly content: string | Uint8Array
  /** `samples.csv` unless given. */
  readonly file?: string
  /** Of TRIBUTARY_DATASET, besides `path` and `labelColumns: ['label']`. */
  readonly settings?: object
}

/** Sent to an agent that serves every model of the corpus, each under its name. */
export interface RequestCase {
  /** `/v2/models/dense/infer` unless given. */
  readonly path?: string
  readonly headers?: Readonly<Record<string, string>>
  /** Without it the method is GET. */
  readonly body?: string | Uint8Array
}

/** Run in a new directory that has `COMMAND_FILES`. */
export interface CommandCase {
  /** The entry file in a checkout, then its arguments, with spaces between. */
  readonly line: string
  /** What is compared of standard output: its JSON without sentences, or the flags and commands that it lists. */
  readonly prints?: 'json' | 'help'
}

export function readCorpusFile(name: string): Buffer {
  return readFileSync(join(import.meta.dirname, 'files', name))
}
