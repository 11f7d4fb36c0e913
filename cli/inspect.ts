/*
 * What can be said of a model without a configuration: its interface, its operators, what would learn, and
 * everything that would refuse it.
 */
import type { ValueInfo } from '#training/model/graph.ts'
import { examine } from '#training/compiler/examination.ts'
import { freezingsOf, hintsOf, type Freezing } from '#training/compiler/hints.ts'
import { elementCount } from '#training/manifest.ts'
import type { Model } from '#training/model/model.ts'
import { FOLDABLE_OPERATORS, OPERATORS } from '#training/operators/index.ts'
import { type FoundParameters, frameworkNamesOf, type ModelParameter } from '#training/compiler/parameters.ts'
import { parametersOf, withOutput } from '#training/compiler/prepare.ts'
import { countsOf } from '#training/compiler/report.ts'

/** yes: has a gradient. constants: only where it depends on neither the input nor a parameter. */
export type Gradient = 'yes' | 'constants' | 'no'

/** learns: by gradient. state: changes without one. constant: keeps its value. */
export type Part = 'learns' | 'state' | 'constant'

export interface Inspection {
  trainable: boolean
  /** Everything that stands in the way, a sentence each. */
  problems: string[]
  opset: number
  nodes: number
  inputs: ValueInfo[]
  /** Outputs may leave type and shape open. */
  outputs: (ValueInfo | { name: string })[]
  operators: { operator: string; count: number; gradient: Gradient }[]
  /** Float32 initializers, and parameters that were separated from them. */
  parameters: { name: string; knownAs?: string; shape: number[]; part: Part }[]
  elements: Record<Part, number>
  /** What each pattern of `frozen` froze. */
  frozen: Freezing[]
  /** What may be worth another export, a sentence each. */
  hints: string[]
}

/** What training is told beside the model. */
interface Choices {
  readonly frozen?: readonly string[]
  readonly output?: string
}

export async function inspect(model: Model, { frozen = [], output }: Choices): Promise<Inspection> {
  const trained = withOutput(model, output)
  const { problems, warnings } = await examine(trained, frozen)
  const found = parametersOf(trained, frozen)
  const parameters = describeParameters(trained, found)
  const total = (part: Part): number =>
    parameters
      .filter((parameter) => parameter.part === part)
      .reduce((sum, { shape }) => sum + elementCount(shape), 0)
  return {
    trainable: problems.length === 0,
    problems,
    opset: model.opset,
    nodes: model.nodes.length,
    inputs: [...model.inputs],
    outputs: [...model.outputs],
    operators: [...countsOf(model)]
      .map(([operator, count]) => ({ operator, count, gradient: gradientOf(operator) }))
      .sort((a, b) => (a.operator < b.operator ? -1 : 1)),
    parameters,
    elements: { learns: total('learns'), state: total('state'), constant: total('constant') },
    frozen: problems.length === 0 ? freezingsOf(frozen, found.frozen) : [],
    hints: [...warnings, ...hintsOf(trained, found)],
  }
}

function gradientOf(operator: string): Gradient {
  if (OPERATORS.has(operator)) return 'yes'
  return FOLDABLE_OPERATORS.has(operator) ? 'constants' : 'no'
}

function describeParameters(model: Model, { parameters, frozen }: FoundParameters): Inspection['parameters'] {
  const names = frameworkNamesOf(model)
  const known = new Set([...parameters, ...frozen].map(({ initializer }) => initializer))
  const constants = [...model.initializers].filter(
    ([name, { type }]) => type === 'float32' && !known.has(name),
  )
  const described = (parameter: ModelParameter, part: Part): Inspection['parameters'][number] => ({
    name: parameter.name,
    ...names.besides(parameter),
    shape: [...parameter.value.shape],
    part,
  })
  return [
    ...parameters.map((parameter) => described(parameter, parameter.trainable ? 'learns' : 'state')),
    ...frozen.map((parameter) => described(parameter, 'constant')),
    ...constants.map(([name, { shape }]) => ({ name, shape: [...shape], part: 'constant' as const })),
  ]
}
