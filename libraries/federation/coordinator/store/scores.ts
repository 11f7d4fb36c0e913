// What the nodes that only evaluate have reported about one set of parameters. It is stored apart from the
// participants' evaluations, so that no quorum, metric or check of the participants can count it. The scores of the
// base version also have the initial evaluations of participants that send no comparison.
import { join } from 'node:path'
import * as z from 'zod'
import { formatVersion } from '#util/files/format-version.ts'
import { writeRecord } from '#util/files/records.ts'
import { DataReport } from '../../wire/reports/data-report.ts'
import { loadAll } from './node-records.ts'
import { type NodeStatistics, StatisticsFiles } from './statistics-files.ts'

const ScoreRecord = z.object({
  formatVersion,
  participant: z.string(),
  samples: z.number(),
  metrics: z.record(z.string(), z.number()),
  data: DataReport.optional(),
  /** The codes of a container trainer's warnings. */
  warnings: z.array(z.string()).optional(),
  /** The node's samples differ from those of its first score. */
  hasChanged: z.boolean().optional(),
  /** See InitialEvaluation in the proto. */
  wasTrainedOn: z.boolean().optional(),
  /** `round` is the one that was open at the time, also if the node was scoring the base version. */
  failure: z.object({ reason: z.string(), message: z.string(), round: z.number() }).optional(),
})
export type ScoreRecord = z.infer<typeof ScoreRecord>

export class ScoreFiles {
  readonly records = new Map<string, ScoreRecord>()
  readonly statistics: StatisticsFiles
  readonly #directory: string

  constructor(parent: string) {
    this.#directory = join(parent, 'scores')
    this.statistics = new StatisticsFiles(this.#directory)
  }

  async load(): Promise<void> {
    await loadAll(this.#directory, ScoreRecord, this.records)
  }

  /** The statistics are written first, because the record is the commit point. */
  async add(record: ScoreRecord, { statistics }: NodeStatistics = {}): Promise<void> {
    if (!record.failure) await this.statistics.write(record.participant, { statistics })
    await writeRecord(join(this.#directory, `${record.participant}.json`), { ...record, formatVersion: 1 })
    this.records.set(record.participant, record)
  }
}
