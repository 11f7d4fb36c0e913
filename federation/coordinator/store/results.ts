// The results that the hub stores in a round's closed.json. Each round carries the campaign-wide results forward, so
// one write updates all of them and old rounds can be deleted.
import { z } from 'zod'
import { formatVersion } from '#lib/files/format-version.ts'

/** The combined evaluations of one set of parameters. */
const SummaryRecord = z.object({
  evaluations: z.number(),
  metrics: z.record(z.string(), z.number()),
  /** An encoded EvaluationDetails message. */
  details: z.base64().optional(),
})
export type SummaryRecord = z.infer<typeof SummaryRecord>

/** Everything that is needed to publish a round. */
const FinishedRound = z.object({
  round: z.number(),
  parameters: z.object({ digest: z.string(), size: z.number() }),
  participants: z.number(),
  samples: z.number(),
  summary: SummaryRecord,
})
export type FinishedRound = z.infer<typeof FinishedRound>

const OutliersRecord = z.object({
  nodes: z.array(z.object({ node: z.string(), round: z.number(), message: z.string() })),
  /** The highest typical value of each compared quantity in any round so far. */
  peaks: z.record(z.string(), z.number()),
})
export type OutliersRecord = z.infer<typeof OutliersRecord>

export const ResultsRecord = z.object({
  formatVersion,
  summary: SummaryRecord,
  /** Why the summary has no metrics. */
  noMetrics: z.string().optional(),
  /** JSON: the result of a Statistics task. */
  statistics: z.string().optional(),
  /** The parameters that round 1 started from. */
  initial: SummaryRecord.optional(),
  /** The best of the rounds before this one. */
  earlierBest: FinishedRound.optional(),
  outliers: OutliersRecord,
})
export type ResultsRecord = z.infer<typeof ResultsRecord>
