// Sends an inference request to the agent on a node.
import { argmax, predict } from '#cli/testing/predict.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'

export interface Prediction {
  modelVersion: string
  /** Index of the largest output of each sample. */
  classes: number[]
}

/** @param samples one feature row per sample; reshaped to match the model's input */
export async function predictClasses(
  cluster: Cluster,
  node: string,
  model: string,
  samples: number[][],
): Promise<Prediction> {
  const agent = `http://${await cluster.agentAddress(node)}`
  const { modelVersion, rows } = await predict(agent, model, samples)
  return { modelVersion, classes: rows.map(argmax) }
}
