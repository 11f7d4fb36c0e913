// Stores the statistics of each node's evaluation in a file of their own. They can take a megabyte per node, so they
// are never held in memory for a whole round. A file is a format version byte and an encoded EvaluationResult.
import { join } from 'node:path'
import { EvaluationResult } from '#federation/wire/generated/tributary.ts'
import { MAX_MESSAGE_BYTES } from '#federation/wire/protocol.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { makeDirectory, removeTree, writeFileDurably } from '#util/files/records.ts'

export type NodeStatistics = Pick<EvaluationResult, 'statistics' | 'initial' | 'form' | 'comparison'>

const FORMAT_VERSION = 1

export class StatisticsFiles {
  readonly #directory: string

  constructor(roundDirectory: string) {
    this.#directory = join(roundDirectory, 'statistics')
  }

  async write(node: string, { statistics, initial, form, comparison }: NodeStatistics): Promise<void> {
    const message = {
      round: 0,
      parametersDigest: '',
      samples: 0,
      metrics: {},
      statistics,
      initial,
      form,
      comparison,
    }
    const bytes = Buffer.concat([Uint8Array.of(FORMAT_VERSION), EvaluationResult.encode(message).finish()])
    await makeDirectory(this.#directory)
    await writeFileDurably(this.#getPath(node), bytes)
  }

  /** A missing file reads as no statistics. */
  async read(node: string): Promise<NodeStatistics> {
    const path = this.#getPath(node)
    const bytes = await readFileBounded(path, 2 * MAX_MESSAGE_BYTES).catch(ignoreMissing)
    if (!bytes) return {}
    const [version = 0] = bytes
    if (version > FORMAT_VERSION) throw new Error(`${path}: ${describeNewerFormat(version)}`)
    const { statistics, initial, form, comparison } = EvaluationResult.decode(bytes.subarray(1))
    return { statistics, initial, form, comparison }
  }

  async removeAll(): Promise<void> {
    await removeTree(this.#directory)
  }

  #getPath(node: string): string {
    return join(this.#directory, `${node}.bin`)
  }
}
