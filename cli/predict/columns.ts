// Turns a model's outputs into the columns of the CSV file. The agent's code chooses the class.
import { findClassOutput, findMaskOutput, PREDICT, selectOutputs } from '#answers/outputs/class-names.ts'
import { toJsonElements } from '#answers/json-tensors.ts'
import type { ModelDescription } from '#edge-agent/model-server/runtime/messages.ts'
import type { TensorValue } from '#answers/tensors.ts'
import { formatText } from '#insights/csv-text.ts'
import { ANOMALY_SCORE } from '#training/data/data-description.ts'
import { toProbabilities } from '#answers/outputs/probabilities.ts'
import { formatNumber } from '#answers/outputs/format-number.ts'

export interface Columns {
  readonly names: readonly string[]
  /** Returns each sample's cells, joined. Throws if an output is not finite. */
  format(outputs: readonly TensorValue[], samples: number): string[]
}

/** @param first the outputs of the first batch, which show the shapes */
export function describeColumns(
  first: readonly TensorValue[],
  samples: number,
  model: ModelDescription,
): Columns {
  const { data = {} } = model
  const { classes = [], steps = 1, anomaly } = data
  if (findMaskOutput(first, data))
    throw new Error(
      'the model predicts a class for each pixel, which does not fit a CSV file; use tributary serve',
    )
  const scores = findClassOutput(first, data)
  if (anomaly && anomaly.threshold === undefined)
    return describeValues(scores ? [scores] : first, samples, steps)
  if (!scores) return describeValues(first, samples, steps)
  const width = scores.shape[1] ?? 1
  const names = ['prediction', ...(anomaly ? [ANOMALY_SCORE] : classes.map((name) => `probability_${name}`))]
  const texts = new Map(classes.map((name) => [name, formatText(name)]))
  return {
    names:
      steps > 1
        ? Array.from({ length: steps }, (_, step) => names.map((name) => `${name}_${step + 1}`)).flat()
        : names,
    format(outputs, count) {
      const output = findClassOutput(outputs, data) as TensorValue
      const values = toJsonElements(output) as number[]
      const shown = anomaly ? values : toProbabilities(values, width, data)
      const size = names.length - 1
      // Without the model's outputs, one that is named predict cannot take the place of the class names.
      const [predicted] = selectOutputs(outputs, [PREDICT], { ...model, outputs: [] }) as [TensorValue]
      const cells = (predicted.data as string[]).map((name, at) => {
        let line = texts.get(name) ?? name
        for (const value of shown.slice(at * size, (at + 1) * size)) line += `,${formatNumber(value)}`
        return line
      })
      return steps === 1
        ? cells
        : Array.from({ length: count }, (_, at) => cells.slice(at * steps, (at + 1) * steps).join())
    },
  }
}

function describeValues(first: readonly TensorValue[], samples: number, steps: number): Columns {
  const names = first.flatMap(({ name, data }) => {
    const length = data.length / samples
    const isNamed = first.length > 1 || name === ANOMALY_SCORE
    const stem = isNamed ? name : steps > 1 ? 'forecast' : 'prediction'
    if (!Number.isInteger(length))
      throw new Error(`the model's output ${name} has no row for each sample; use tributary serve`)
    return length === 1 ? [stem] : Array.from({ length }, (_, at) => `${stem}_${at + 1}`)
  })
  const formatValue = (value: unknown): string =>
    typeof value === 'number' ? formatNumber(value) : formatText(String(value))
  return {
    names,
    format(outputs, count) {
      const used = outputs.filter(({ name }) => first.some((output) => output.name === name))
      const parts = used.map((output) => ({
        width: output.data.length / count,
        cells: toJsonElements(output).map(formatValue),
      }))
      return Array.from({ length: count }, (_, at) =>
        parts.map(({ width, cells }) => cells.slice(at * width, (at + 1) * width).join()).join(),
      )
    },
  }
}
