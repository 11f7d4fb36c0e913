/*
 * Gives a classification loss the logits of a model. A model that ends in Softmax or Sigmoid gives probabilities: the loss takes what
 * goes into them, which is the same function, and exact where probabilities round to 0 or 1. A model that ends in neither
 * gives logits already. So does, with a warning, a model that makes something else of probabilities: a loss on logits fits
 * it badly, but it trains.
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
 * An activation that does not fit the loss is an error only if nothing but these operators follows it. Other such models
 * have always trained, so they get a warning.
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
    `output ${quoted(output)} is made of the probabilities of ${describeNode(source)}, and loss ${loss.type} needs what goes ` +
      `into them: let the model end in ${activationOf(loss)}, or before it`
  )
}

/** The logits go through what moves them, and through nothing else. */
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
