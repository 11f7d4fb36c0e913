// What this version adds to the schemas of the previous release. `make generate-additions` derives the table.
import table from '../generated/additions.json' with { type: 'json' }

/** One thing that the CRD of the previous release lacks. Without `value`, `optional` and `maxItems`, it is the field itself. */
export interface Addition {
  /** Such as `spec.outputs[].holds`. Empty for a whole kind. */
  readonly path: string
  /** What the API server fills in for a new field. */
  readonly default?: unknown
  /** A new value of an enum. */
  readonly value?: string
  /** The field was required before. */
  readonly optional?: boolean
  /** The list had at most this many items before. */
  readonly maxItems?: number
}

export const PREVIOUS_RELEASE: string = table.previousRelease

export const listAdditions = (kind: string): readonly Addition[] =>
  (table.kinds as Record<string, Addition[]>)[kind] ?? []
