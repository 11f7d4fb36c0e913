import { type Prediction, predictOutput } from '../run/inference.ts'

/** Returns the first output of a model that an agent serves. */
export async function predict(
  agent: string,
  model: string,
  samples: readonly (readonly number[])[],
): Promise<Prediction> {
  const { modelVersion, rows } = await predictOutput(agent, model, samples)
  return { modelVersion, rows }
}

export function argmax(values: readonly number[]): number {
  return values.reduce((best, value, index) => (value > (values[best] ?? -Infinity) ? index : best), 0)
}
