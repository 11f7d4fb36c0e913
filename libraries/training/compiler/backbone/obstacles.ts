/* Explains why frozen layers are not part of the backbone, so that they run again in every training step. */
import { describeNode, type Node, quote } from '../../graph/graph.ts'
import { summarizeNames } from '../../onnx/framework-names.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { findPrefix } from './prefix.ts'

export const NOT_CACHED = "the frozen layers' features are not cached"

/** Returns a warning if Dropout, a random operator or learned statistics precede frozen weights. */
export function describeObstacle(whole: PreparedModel, prefix: readonly Node[]): string | undefined {
  const inPrefix = new Set(prefix)
  const behind = findPrefix(whole, () => true).filter((node) => !inPrefix.has(node))
  const [obstacle] = behind
  if (!obstacle || !behind.some(createWeightTest(whole))) return undefined
  const states = new Map(whole.parameters.map(({ name, initializer }) => [name, initializer]))
  const statistics = behind.flatMap(({ inputs }) => inputs.flatMap((name) => states.get(name) ?? []))
  const where = `${NOT_CACHED} from ${describeNode(obstacle)} on`
  if (!obstacle.inputs.some((name) => states.has(name)))
    return `${where}, because it draws random numbers; export the frozen layers in eval() mode, or with a probability of 0`
  return (
    `${where}, because its weights are frozen but its running statistics are not; add them to frozenParameters, ` +
    `for example as ${quote('*.running_*')}: ${summarizeNames(statistics)}`
  )
}

/** Returns a test for nodes that read a frozen weight, directly or transposed. */
export function createWeightTest({ frozen, base, nodes }: PreparedModel): (node: Node) => boolean {
  const weights = new Set([...frozen, ...base].flatMap(({ name, initializer }) => [name, initializer]))
  for (const { op, inputs, outputs } of nodes)
    if (op === 'Transpose' && weights.has(inputs[0] ?? '')) weights.add(outputs[0] ?? '')
  return ({ inputs }) => inputs.some((name) => weights.has(name))
}
