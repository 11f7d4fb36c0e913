// How readings become rows. Collectors apply these rules to messages, and training pods apply them to files.

export const AGGREGATES = ['Mean', 'Minimum', 'Maximum', 'Sum', 'Last'] as const
export type AggregateKind = (typeof AGGREGATES)[number]

/** The settings of a sensor's property, or of a file's column. */
export interface ReadingRules {
  readonly name: string
  readonly aggregate?: AggregateKind | undefined
  readonly carryForwardSeconds?: number | undefined
}

export const SWITCH_WORDS: ReadonlyMap<string, number> = new Map(
  Object.entries({ on: 1, off: 0, true: 1, false: 0, yes: 1, no: 0 }),
)
