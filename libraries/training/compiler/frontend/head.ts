/*
 * Strips a final Softmax or Sigmoid so that a classification loss receives logits. This keeps the loss exact where
 * probabilities round to 0 or 1. Undeclared post-processed probabilities count as logits, with a warning.
 */
import { findClassAxis } from './class-axis.ts'
import { getLossActivation, type Loss, listLosses } from '../../configuration.ts'
import type { Discovered } from './discover.ts'
import { type FinalActivation, ActivationMatcher, LAYOUT_OPS } from '../../onnx/final-activation.ts'
import { ModelError } from '../../errors.ts'
import { describeNode, type Node, quote } from '../../graph/graph.ts'
import type { PreparedModel } from './prepare.ts'

export interface Head {
  readonly prepared: PreparedModel
  readonly warning?: string
}

export const DECLARE_PROBABILITIES = "set holds: Probabilities in the EdgeModel's outputs"

const ACTIVATIONS = ['Softmax', 'LogSoftmax', 'Sigmoid']

/**
 * An activation that does not match the loss is an error if it is followed only by these operators. If other operators
 * follow it, the mismatch is only a warning, for backward compatibility.
 */
const PASS_THROUGH = {
  Softmax: ['Identity'],
  Sigmoid: ['Identity', 'Reshape', 'Flatten', 'Squeeze', 'Unsqueeze'],
}

export function exposeLogits(prepared: PreparedModel, loss: Loss, discovered: Discovered): Head {
  const activation = getLossActivation(loss)
  if (!activation) return { prepared }
  const endings = new ActivationMatcher(prepared.nodes, discovered.constants)
  const ending = endings.findFinalActivation(prepared.output)
  const isDeclared = prepared.supervision?.holds !== undefined
  const unchanged = (problem: string): Head => {
    if (isDeclared || (ending && isFinal(ending, PASS_THROUGH[activation]))) throw new ModelError(problem)
    return {
      prepared: { ...prepared, ...(activation === 'Softmax' && { classAxis: 1 }) },
      warning: `${problem}. Training treats the output as logits`,
    }
  }
  const guessProblem = (): string | undefined =>
    isDeclared ? undefined : probabilitiesProblem(endings, prepared.output, loss)
  const problem = ending ? describeMismatch(ending, loss) : guessProblem()
  if (problem !== undefined) return unchanged(problem)
  const nodes = stripActivation(prepared.nodes, ending)
  if (activation !== 'Softmax') return { prepared: { ...prepared, nodes } }
  const classAxis = findClassAxis(prepared, discovered, ending)
  if (typeof classAxis !== 'number') return unchanged(classAxis.problem)
  return { prepared: { ...prepared, classAxis, nodes } }
}

function isFinal({ node, after }: FinalActivation, passing: readonly string[]): boolean {
  return ACTIVATIONS.includes(node.op) && after.every((step) => passing.includes(step.node.op))
}

function describeMismatch(ending: FinalActivation, loss: Loss): string | undefined {
  if (ending.kind === getLossActivation(loss)) return undefined
  const right = listLosses('Classes').find((other) => getLossActivation({ type: other }) === ending.kind)
  return (
    `loss ${loss.type} does not fit a model that ends in ${describeNode(ending.node)}: use ${right}, or leave the ` +
    'activation out of the model'
  )
}

function probabilitiesProblem(endings: ActivationMatcher, output: string, loss: Loss): string | undefined {
  const source = endings.findProbabilitySource(output)
  return (
    source &&
    `output ${quote(output)} is computed from the probabilities of ${describeNode(source)}, but loss ${loss.type} ` +
      `needs the logits: let the model end in ${getLossActivation(loss)}, or before it, or ${DECLARE_PROBABILITIES}`
  )
}

/** Replaces the activation and the nodes after it with Identity. Data-movement nodes are kept. */
function stripActivation(nodes: readonly Node[], ending: FinalActivation | undefined): Node[] {
  if (!ending) return [...nodes]
  const sources = new Map([[ending.node, ending.logits]])
  for (const { node, input } of ending.after)
    if (!LAYOUT_OPS.has(node.op)) sources.set(node, node.inputs[input] ?? '')
  return nodes.map((node) => {
    const source = sources.get(node)
    return source === undefined ? node : { ...node, op: 'Identity', inputs: [source], attributes: {} }
  })
}
