// A row describes one reason that a condition can have. The rows are the source of the operator's messages, events and
// warnings, the ATTENTION column, the advice of `tributary why` and the tables of docs/reference/api.md.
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
  /** The text for the ATTENTION column. By default, a reason such as DiskFull appears as "disk full". */
  readonly brief?: Brief
  /** What the reference adds to the advice, in Markdown. */
  readonly note?: string
}

export type Rows = Readonly<Record<string, Row>>
