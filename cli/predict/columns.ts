// Turns a model's answers into the columns of the CSV file.
import { toJsonElements } from '#answers/json-tensors.ts'
import { toAnswers } from '#answers/outputs/answers.ts'
import { findMaskOutput } from '#answers/outputs/class-names.ts'
import { formatNumber } from '#answers/outputs/format-number.ts'
import type { ModelInterface, TensorValue } from '#answers/tensors.ts'
import { formatText } from '#insights/csv-text.ts'
import { ANOMALY_SCORE, type DataDescription } from '#training/data/data-description.ts'

export interface Columns {
  readonly names: readonly string[]
  /** Returns each sample's cells, joined. */
  format(outputs: readonly TensorValue[], samples: number): string[]
}

/** @param first the outputs of the first batch, which show the shapes */
export function describeColumns(
  first: readonly TensorValue[],
  samples: number,
  { data = {} }: ModelInterface,
): Columns {
  const { classes = [], steps = 1, anomaly } = data
  if (findMaskOutput(first, data))
    throw new Error(
      'the model predicts a class for each pixel, which does not fit a CSV file; use tributary serve',
    )
  const answers = toAnswers(first, data)
  if (!answers.classes) return describeValues(answers.values, samples, data)
  const names = ['prediction', ...(anomaly ? [ANOMALY_SCORE] : classes.map((name) => `probability_${name}`))]
  const texts = new Map(classes.map((name) => [name, formatText(name)]))
  const size = names.length - 1
  return {
    names:
      steps > 1
        ? Array.from({ length: steps }, (_, step) => names.map((name) => `${name}_${step + 1}`)).flat()
        : names,
    format(outputs, count) {
      const { classes: predicted = [], probabilities, values } = toAnswers(outputs, data)
      const shown = probabilities ?? (values[0]?.data as Float32Array)
      const cells = predicted.map((name, row) => {
        let line = texts.get(name) ?? name
        for (let at = row * size; at < (row + 1) * size; at++) line += `,${formatNumber(shown[at] as number)}`
        return line
      })
      return steps === 1
        ? cells
        : Array.from({ length: count }, (_, at) => cells.slice(at * steps, (at + 1) * steps).join())
    },
  }
}

function describeValues(first: readonly TensorValue[], samples: number, described: DataDescription): Columns {
  const names = first.flatMap(({ name, data }) => {
    const length = data.length / samples
    const isNamed = first.length > 1 || name === ANOMALY_SCORE
    const stem = isNamed ? name : (described.steps ?? 1) > 1 ? 'forecast' : 'prediction'
    return length === 1 ? [stem] : Array.from({ length }, (_, at) => `${stem}_${at + 1}`)
  })
  const formatValue = (value: unknown): string =>
    typeof value === 'number' ? formatNumber(value) : formatText(String(value))
  return {
    names,
    format(outputs, count) {
      const parts = toAnswers(outputs, described).values.map((output) => ({
        width: output.data.length / count,
        cells: toJsonElements(output).map(formatValue),
      }))
      return Array.from({ length: count }, (_, at) =>
        parts.map(({ width, cells }) => cells.slice(at * width, (at + 1) * width).join()).join(),
      )
    },
  }
}
