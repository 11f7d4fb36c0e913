/*
 * Gives a classification loss the model's logits. A final Softmax or Sigmoid is stripped and the loss takes its input,
 * which is mathematically equal and stays exact where probabilities round to 0 or 1. A model without one already
 * outputs logits. If a model post-processes its probabilities, its output is treated as logits with a warning: the loss
 * fits badly, but the model trains.
 */
import { classAxisOf } from './class-axis.ts'
import { activationOf, type Loss, lossesOf } from '../configuration.ts'
import type { Discovered } from './discover.ts'
import { type Ending, Endings, MOVES } from '../model/ending.ts'
import { ModelError } from '../errors.ts'
import { describeNode, type Node, quoted } from '../model/graph.ts'
import type { Prepared } from './prepare.ts'

export interface Head {
  readonly prepared: Prepared
  readonly warning?: string
}

const ACTIVATIONS = ['Softmax', 'LogSoftmax', 'Sigmoid']

/**
 * An activation that does not match the loss is an error only if nothing but these operators follows it. Other
 * mismatched models were always accepted, so they only get a warning.
 */
const PASSING = {
  Softmax: ['Identity'],
  Sigmoid: ['Identity', 'Reshape', 'Flatten', 'Squeeze', 'Unsqueeze'],
}

export function withLogits(prepared: Prepared, loss: Loss, discovered: Discovered): Head {
  const own = activationOf(loss)
  if (!own) return { prepared }
  const endings = new Endings(prepared.nodes, discovered.constants)
  const ending = endings.of(prepared.output)
  const unchanged = (problem: string): Head => {
    if (ending && isFinal(ending, PASSING[own])) throw new ModelError(problem)
    return {
      prepared: { ...prepared, ...(own === 'Softmax' && { classAxis: 1 }) },
      warning: `${problem}. Training treats the output as logits`,
    }
  }
  const problem = ending ? mismatchOf(ending, loss) : probabilitiesProblem(endings, prepared.output, loss)
  if (problem !== undefined) return unchanged(problem)
  const nodes = takenOff(prepared.nodes, ending)
  if (own !== 'Softmax') return { prepared: { ...prepared, nodes } }
  const classAxis = classAxisOf(prepared, discovered, ending)
  if (typeof classAxis !== 'number') return unchanged(classAxis.problem)
  return { prepared: { ...prepared, classAxis, nodes } }
}

function isFinal({ node, after }: Ending, passing: readonly string[]): boolean {
  return ACTIVATIONS.includes(node.op) && after.every((step) => passing.includes(step.node.op))
}

function mismatchOf(ending: Ending, loss: Loss): string | undefined {
  if (ending.kind === activationOf(loss)) return undefined
  const right = lossesOf('Classes').find((other) => activationOf({ type: other }) === ending.kind)
  return (
    `loss ${loss.type} does not fit a model that ends in ${describeNode(ending.node)}: use ${right}, or leave the ` +
    'activation out of the model'
  )
}

function probabilitiesProblem(endings: Endings, output: string, loss: Loss): string | undefined {
  const source = endings.probabilitiesIn(output)
  return (
    source &&
    `output ${quoted(output)} is computed from the probabilities of ${describeNode(source)}, but loss ${loss.type} ` +
      `needs the logits: let the model end in ${activationOf(loss)}, or before it`
  )
}

/** Replaces the activation and the nodes after it with Identity, except for data-movement nodes. */
function takenOff(nodes: readonly Node[], ending: Ending | undefined): Node[] {
  if (!ending) return [...nodes]
  const sources = new Map([[ending.node, ending.logits]])
  for (const { node, input } of ending.after)
    if (!MOVES.has(node.op)) sources.set(node, node.inputs[input] ?? '')
  return nodes.map((node) => {
    const source = sources.get(node)
    return source === undefined ? node : { ...node, op: 'Identity', inputs: [source], attributes: {} }
  })
}
