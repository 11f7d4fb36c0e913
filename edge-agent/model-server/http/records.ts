// Answers JSON records, as in KServe's first protocol. Each record gets its prediction, or the reason why it has none.
import { readRecords } from '#answers/inputs/records.ts'
import type { Samples } from '#answers/inputs/samples.ts'
import { scoreSamples, type Scorer } from '#answers/inputs/score.ts'
import { InvalidTensorError } from '#answers/json-tensors.ts'
import { formatAnswers } from '#answers/outputs/json-answers.ts'
import { digestConversions, getReading, isConverted } from '#answers/reading.ts'
import { findColumn, type ModelInterface, type TensorValue } from '#answers/tensors.ts'
import { MismatchError, UnreadableError } from '#data-readers/table/errors.ts'
import { memoize } from '#util/memoize.ts'
import { product, sumBy } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'

import { ANY_CONVERSIONS } from '../store/serving-settings.ts'
import { HttpError } from './errors.ts'
import type { Reservation } from './request-budget.ts'

const SEND_TENSORS = 'send converted values as tensors instead: {"inputs": [...]}'
/** The table of a record's value, its copy in the input, and its name in a list of missing values. */
const BYTES_PER_VALUE = 32
/** The text of an answer or a reason, without the values of outputs. */
const BYTES_PER_ANSWER = 512
const BYTES_PER_OUTPUT_VALUE = 96

export interface RecordsContext extends Omit<Scorer, 'blamesSample'> {
  readonly memory: Reservation
  /** How this node's DeviceProfiles convert the model's columns. */
  readonly conversions: string | undefined
}

/** Returns the JSON array of the answers, and the outputs for the records that have one. */
export async function answerRecords(
  records: readonly unknown[],
  { model, run, memory, conversions = '' }: RecordsContext,
): Promise<{ json: string; outputs: readonly TensorValue[] }> {
  assertTakesRecords(model, conversions)
  if (records.length === 0) return { json: '[]', outputs: [] }
  const reserve = (bytes: number) => memory.add(bytes, bytes)
  const columns = sumBy(model.inputs, (input) => sumBy(input.columns ?? [], ({ size = 1 }) => size))
  reserve(records.length * (columns * BYTES_PER_VALUE + BYTES_PER_ANSWER))
  const samples = await read(records, model)
  reserve(Math.max(0, samples.count - records.length) * BYTES_PER_ANSWER)
  const values = sumBy(model.inputs, ({ shape }) => Math.abs(product(shape.slice(1))))
  memory.add((samples.count - samples.reasons.size) * values * Float32Array.BYTES_PER_ELEMENT)
  const missing = new Map<number, Set<string>>()
  const encode: Samples['encode'] = async (batch) => {
    const inputs = await samples.encode(batch)
    findMissing(inputs, batch, model, missing)
    return inputs
  }
  const all = new Uint32Array(samples.count).map((_, at) => at)
  const outputs = await scoreSamples({ ...samples, encode }, all, { model, run, blamesSample })
  reserve(sumBy(outputs, ({ data }) => data.length) * BYTES_PER_OUTPUT_VALUE)
  return { json: joinAnswers(samples, formatAnswers(outputs, model.data), missing), outputs }
}

const blamesSample = (error: unknown): boolean =>
  error instanceof InvalidTensorError || (error instanceof HttpError && error.status === 400)

const describeNeeds = memoize(({ inputs, data }: ModelInterface) => {
  const { conflict, dataset, datasetName: name } = getReading(data) ?? {}
  const converted = dataset?.columns?.filter(isConverted).map((rules) => rules.name) ?? []
  const hasColumns = inputs.every(({ columns }) => columns)
  return {
    hasColumns,
    conflict,
    converted,
    name,
    digest: digestConversions({ name, columns: dataset?.columns }),
  }
})

function assertTakesRecords(model: ModelInterface, conversions: string): void {
  const { hasColumns, conflict, converted, name, digest } = describeNeeds(model)
  if (!hasColumns)
    throw new HttpError(
      400,
      'the model takes no records, because not all of its inputs are named columns; send tensors: {"inputs": [{"name": ..., "shape": [...], "datatype": ..., "data": [...]}]}',
    )
  if (conflict !== undefined)
    throw new HttpError(400, `this version takes no records, because ${conflict}; ${SEND_TENSORS}`)
  if (digest === undefined || conversions === ANY_CONVERSIONS || conversions.includes(digest)) return
  throw new HttpError(
    400,
    `this version converts ${formatList(converted, 5)} as the DeviceProfiles of its campaign did, but no DeviceProfile of this node converts them that way in a data set${name ? ` named ${name}` : ''}, so its raw values may be in other units; add the node to such a profile, or ${SEND_TENSORS}`,
  )
}

async function read(records: readonly unknown[], model: ModelInterface): Promise<Samples> {
  try {
    return await readRecords(records, model)
  } catch (error) {
    if (!(error instanceof MismatchError || error instanceof UnreadableError)) throw error
    throw new HttpError(400, `instances: ${error.message}`)
  }
}

/** A prediction deserves less trust if the model has filled in a value, and a misspelled field would go unnoticed. */
function findMissing(
  inputs: readonly TensorValue[],
  batch: Uint32Array,
  model: ModelInterface,
  into: Map<number, Set<string>>,
): void {
  for (const [index, { data }] of inputs.entries()) {
    if (!(data instanceof Float32Array)) continue
    const width = data.length / batch.length
    for (let at = 0; at < data.length; at++) {
      const column = Number.isNaN(data[at]) && findColumn(at, model.inputs[index] ?? {})
      if (column && !column.padding)
        into.getOrInsertComputed(batch[Math.floor(at / width)] as number, () => new Set()).add(column.name)
    }
  }
}

function joinAnswers(
  { count, kept, reasons }: Samples,
  answers: readonly string[],
  missing: ReadonlyMap<number, ReadonlySet<string>>,
): string {
  let json = '['
  for (let sample = 0, next = 0; sample < count; sample++) {
    const reason = reasons.get(sample)
    const names = reason === undefined && missing.get(sample)
    json += sample === 0 ? '{' : ',{'
    // Only steps have these: their time and their group.
    for (const [name, cells] of kept)
      json += `${JSON.stringify(name)}:${JSON.stringify(cells[sample] ?? null)},`
    json +=
      reason === undefined ? (answers[next++] ?? '') : `"prediction":null,"reason":${JSON.stringify(reason)}`
    json += names ? `,"missing":${JSON.stringify([...names])}}` : '}'
  }
  return `${json}]`
}
