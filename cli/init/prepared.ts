// What each kind of source returns.
import type { Tables } from './columns/source.ts'
import type { Target } from './columns/target.ts'
import type { Proposal, Step } from './proposal.ts'
import type { Request } from './settings.ts'
import type { Entry } from './write-folder.ts'

export interface Prepared {
  readonly proposal: Proposal
  /** The data files of the folder. */
  readonly entries: readonly Entry[]
  /** Whether a part of the data was not read. */
  readonly isPartial?: boolean
  /** Replaces the usual next steps. */
  readonly listSteps?: (folder: string) => string[]
}

export type Prepare = (name: string, request: Request, model: Uint8Array | undefined) => Promise<Prepared>

/** Labels the rows of tables from elsewhere, as the log of `--events` does. */
export interface Labeler {
  /** Returns the request for these tables, what is learned, and the step that adds the labels' own data set. */
  readonly plan: (data: Tables, request: Request) => { request: Request; target: Target; step: Step }
  /** Returns the files that each of these directories needs. */
  readonly link: (dirs: readonly string[]) => Entry[]
}
