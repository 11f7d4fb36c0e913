// Runs `tributary predict`. Each sample gets exactly one row, in order, with either a prediction or a reason.
import { stat } from 'node:fs/promises'
import { findMediaInput } from '#edge-agent/model-server/media/media-input.ts'
import type { ModelDescription } from '#edge-agent/model-server/runtime/messages.ts'
import { Session } from '#edge-agent/model-server/runtime/session.ts'
import { increment } from '#federation/metrics/statistics/statistic.ts'
import { formatText } from '#insights/csv-text.ts'
import { sanitize } from '#insights/sanitize.ts'
import { hasGeneratedWeights } from '#training/data/generated-weights.ts'
import { getErrorMessage } from '#util/errors.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import { product, sumBy } from '#util/sum.ts'
import { formatClauses } from '#util/text/shorten.ts'
import { ProgressBar } from '../cluster/progress-bar.ts'
import { readModelBytes } from '../model/read-model.ts'
import { ignoreClosedPipe, printNote, tryPrint } from '../output/print.ts'
import { type Columns, describeColumns } from './columns.ts'
import { listModelNotes, withClassNumbers } from './model.ts'
import { withOutput, type Write } from './output.ts'
import type { Samples } from '#answers/inputs/samples.ts'
import { chooseSettings } from './settings.ts'
import { readTableSamples } from './table.ts'
import { getFixedSize, scoreSamples } from '#answers/inputs/score.ts'
import type { TensorValue } from '#answers/tensors.ts'
import { descriptionIn } from '#training/data/data-description.ts'

export interface PredictFlags {
  readonly keep?: readonly string[]
  readonly folder?: string
  readonly profile?: string
  readonly out?: string
}

/** Larger batches are no faster, and a model's working memory grows with them. */
const BATCH_VALUES = 2 ** 15

export async function predict(
  modelFile: string,
  path: string,
  { keep = [], folder, profile, out }: PredictFlags,
): Promise<void> {
  // A write to the standard output reports its own failure.
  ignoreClosedPipe([process.stderr])
  const isDirectory = (await withFileErrors(path, 'read', () => stat(path))).isDirectory()
  const session = await loadSession(modelFile)
  const source = { path, isDirectory, keep: [...new Set(keep)], folder, profile }
  const { settings, campaigns } = await chooseSettings(source, session.description)
  const model = withClassNumbers(session.description, campaigns)
  const media = findMediaInput(model)
  const samples = await withOutput(out, [modelFile, path], async (write) => {
    using bar = new ProgressBar()
    bar.show(`reading ${sanitize(path)}`)
    const read = media
      ? await (await import('./files.ts')).readFileSamples(source, settings, model, media)
      : await readTableSamples(source, settings, model)
    if (read.count === 0) throw new Error(`${path}: it has no rows`)
    return (await new Predictor(session, model, read).writeAll(write, bar, path)) ? read : undefined
  })
  if (!samples) return
  for (const note of [...listModelNotes(model, campaigns), ...samples.listNotes()]) printNote(note)
  const { count, reasons, noun } = samples
  const lacking = reasons.size > 0 ? `; no prediction for ${reasons.size}: ${countReasons(samples)}` : ''
  process.stderr.write(
    `${sanitize(`Predicted ${count - reasons.size} of ${count} ${noun}s${out === undefined ? '' : ` into ${out}`}${lacking}`)}\n`,
  )
}

async function loadSession(file: string): Promise<Session> {
  try {
    const bytes = await readModelBytes(file)
    if (hasGeneratedWeights(bytes))
      throw new Error(
        'it still has its generated weights; use the file that simulate or run saves with --out',
      )
    if (descriptionIn(bytes)?.lacksLocalParameters)
      throw new Error(
        "its local parameters are untrained, because each node keeps its own; ask a node's agent, or train with Ditto or without personalization",
      )
    return await Session.load(bytes)
  } catch (error) {
    throw new Error(`${file} cannot be used as the model: ${getErrorMessage(error)}`, { cause: error })
  }
}

function countReasons({ reasons }: Samples): string {
  const counts = new Map<string, number>()
  for (const reason of reasons.values()) increment(counts, reason)
  const sorted = [...counts].sort(([, one], [, other]) => other - one)
  return formatClauses(
    sorted.map(([reason, count]) => `${reason} (${count})`),
    5,
  )
}

class Predictor {
  readonly #session: Session
  readonly #model: ModelDescription
  readonly #samples: Samples
  #columns: Columns | undefined

  constructor(session: Session, model: ModelDescription, samples: Samples) {
    this.#session = session
    this.#model = model
    this.#samples = samples
  }

  /** Returns false if the output was closed. */
  async writeAll(write: Write, bar: ProgressBar, path: string): Promise<boolean> {
    const { count, reasons, noun } = this.#samples
    const values = sumBy(this.#session.description.inputs, ({ shape }) => product(shape.slice(1)))
    const size = getFixedSize(this.#model) || Math.ceil(BATCH_VALUES / Math.abs(values))
    for (let first = 0, written = 0; first < count; first += size) {
      const end = Math.min(count, first + size)
      const cells = await this.#predict(new Uint32Array(end - first).map((_, at) => first + at))
      // Only the first prediction shows the columns, and a file without any leaves no output.
      if (written === 0 && cells.length === 0) continue
      const text = this.#formatRows(written, end, cells.values())
      written = end
      // The bar would mix with rows that go to the same terminal.
      if (write === tryPrint && process.stdout.isTTY) bar.show('')
      else bar.update('predicting', end, count, (number) => `${number} ${noun}s`)
      if (!(await write(text))) return false
    }
    if (reasons.size < count) return true
    throw new Error(`${path}: no ${noun} has a prediction: ${countReasons(this.#samples)}`)
  }

  #formatRows(first: number, end: number, cells: Iterator<string, undefined>): string {
    const { kept, reasons } = this.#samples
    const names = this.#columns?.names ?? []
    const texts = [...kept.values()]
    const own = [...names, 'reason']
    const header = [...[...kept.keys()].map((name) => (own.includes(name) ? `${name}_input` : name)), ...own]
    let text = first === 0 ? `${header.map(formatText).join()}\n` : ''
    for (let sample = first; sample < end; sample++) {
      for (const column of texts) text += `${formatText(column[sample] ?? '')},`
      const reason = reasons.get(sample)
      text +=
        reason === undefined
          ? `${cells.next().value},\n`
          : `${','.repeat(names.length)}${formatText(reason)}\n`
    }
    return text
  }

  /** Returns the cells of the samples that have a prediction. */
  async #predict(batch: Uint32Array): Promise<string[]> {
    const run = async (inputs: readonly TensorValue[]) => await this.#session.run(inputs, [])
    const outputs = await scoreSamples(this.#samples, batch, { model: this.#model, run })
    if (outputs.length === 0) return []
    const { length } = batch.filter((sample) => !this.#samples.reasons.has(sample))
    this.#columns ??= describeColumns(outputs, length, this.#model)
    return this.#columns.format(outputs, length)
  }
}
