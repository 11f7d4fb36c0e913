// The result of reading a data source (files, a sensor or sites) for `init`.
import type { Tables } from './columns/source.ts'
import type { Target } from './columns/target.ts'
import type { Proposal, Step } from './proposal.ts'
import type { Request } from './settings.ts'
import type { Entry } from './write-folder.ts'

export interface Prepared {
  readonly proposal: Proposal
  /** The data files to put into the folder that `init` creates. */
  readonly entries: readonly Entry[]
  /** Whether a part of the data was not read. */
  readonly isPartial?: boolean
  /** Replaces the usual next steps. */
  readonly listSteps?: (folder: string) => string[]
}

export type Prepare = (name: string, request: Request, model: Uint8Array | undefined) => Promise<Prepared>

/** Supplies the labels for a table from another source, such as the log of `--events`. */
export interface Labeler {
  /** Plans the labeling. Returns the request to use from now on, what to predict, and a step that adds the labels. */
  readonly plan: (data: Tables, request: Request) => { request: Request; target: Target; step: Step }
  /** Returns the links to create: one in each node's data directory (`dirs`), pointing to the file with the labels. */
  readonly link: (dirs: readonly string[]) => Entry[]
}
