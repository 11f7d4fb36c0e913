// Writes each sample's answer as the fields of a JSON object.
import { ANOMALY_SCORE, type DataDescription } from '#training/data/data-description.ts'
import { toJsonElements } from '../json-tensors.ts'
import type { TensorValue } from '../tensors.ts'
import { toAnswers } from './answers.ts'
import { formatNumber } from './format-number.ts'

/** The texts have no braces, so that the caller can add fields. A forecast of several steps has a list in each. */
export function formatAnswers(outputs: readonly TensorValue[], data: DataDescription = {}): string[] {
  const count = outputs[0]?.shape[0] ?? 0
  if (count === 0) return []
  const { classes, probabilities, values } = toAnswers(outputs, data)
  const toSamples = (cells: readonly string[]): readonly string[] => groupBySample(cells, count)
  const fields = new Map<string, readonly string[]>()
  if (classes) fields.set('prediction', toSamples(classes.map((name) => JSON.stringify(name))))
  if (probabilities) fields.set('probabilities', toSamples(formatProbabilities(probabilities, data)))
  for (const output of values) {
    const isNamed = values.length > 1 || output.name === ANOMALY_SCORE
    fields.set(isNamed ? output.name : 'prediction', toSamples(toJsonElements(output).map(formatValue)))
  }
  const answers = new Array<string>(count).fill('')
  for (const [name, cells] of fields) {
    const key = `${answers[0] === '' ? '' : ','}${JSON.stringify(name)}:`
    for (let at = 0; at < count; at++) answers[at] = `${answers[at]}${key}${cells[at]}`
  }
  return answers
}

const formatValue = (value: unknown): string =>
  typeof value === 'number' ? formatNumber(value) : JSON.stringify(value)

function groupBySample(cells: readonly string[], count: number): readonly string[] {
  const width = cells.length / count
  if (width === 1) return cells
  return Array.from({ length: count }, (_, at) => `[${cells.slice(at * width, (at + 1) * width).join()}]`)
}

function formatProbabilities(probabilities: Float32Array, { classes = [] }: DataDescription): string[] {
  const keys = classes.map((name, index) => `${index === 0 ? '{' : ','}${JSON.stringify(name)}:`)
  const rows: string[] = []
  for (let at = 0; at < probabilities.length;) {
    let row = ''
    for (const key of keys) row += key + formatNumber(probabilities[at++] as number)
    rows.push(`${row}}`)
  }
  return rows
}
