// One row holds all that is known about a reason of a condition. The operator's messages, events and warnings, the
// ATTENTION column, the advice of `tributary why` and the tables of docs/reference/api.md derive from the rows.
import type { Advice } from './advice.ts'
import type { Brief } from './brief.ts'

export interface Row {
  /**
   * The conditions that use the reason, each with the event that it emits when it takes the reason.
   * `Ready` is left out where it only repeats another condition.
   */
  readonly conditions: Readonly<Record<string, 'Warning' | 'Normal' | 'None'>>
  /**
   * Makes the condition's message from the producer's facts. Without it, the producer passes on the text of another
   * program or of a check that the CLI shares, or it lists several causes.
   */
  readonly message?: (...facts: never[]) => string
  /** The phase of an EdgeModel that is not Ready for this reason. Default: Waiting. */
  readonly phase?: string
  /** The severity, the meaning and the next step. A healthy state has none. */
  readonly advice?: Advice
  /** The text for the ATTENTION column. Set it if the default, the reason's name as words, is not helpful enough. */
  readonly brief?: Brief
  /** What the reference adds to the advice, in Markdown. */
  readonly note?: string
}

export type Rows = Readonly<Record<string, Row>>
