/* Lists a model's inputs, outputs, operators, parameters and training problems. Needs no training configuration. */
import type { ValueInfo } from '#training/graph/graph.ts'
import { checkTrainability } from '#training/compiler/trainability.ts'
import { summarizeFrozen, collectHints, type FrozenSummary } from '#training/compiler/hints.ts'
import { elementCount } from '#training/manifest.ts'
import type { Model } from '#training/onnx/read.ts'
import { FOLDABLE_OPERATORS, OPERATORS } from '#training/operators/index.ts'
import {
  type FoundParameters,
  getFrameworkNames,
  type ModelParameter,
} from '#training/compiler/frontend/parameters.ts'
import { listParameters, selectOutput } from '#training/compiler/frontend/prepare.ts'
import { countOperators } from '#training/compiler/report.ts'

/** Whether an operator has a gradient. 'constants': usable only on values that depend on no input or parameter. */
export type Gradient = 'yes' | 'constants' | 'no'

/** learns: updated by gradient. state: updated without a gradient. constant: never updated. */
export type ParameterRole = 'learns' | 'state' | 'constant'

export interface Inspection {
  trainable: boolean
  problems: string[]
  opset: number
  nodes: number
  inputs: ValueInfo[]
  outputs: (ValueInfo | { name: string })[]
  operators: { operator: string; count: number; gradient: Gradient }[]
  /** The float32 initializers, plus any parameters that were split out of an initializer. */
  parameters: { name: string; knownAs?: string; shape: number[]; part: ParameterRole }[]
  elements: Record<ParameterRole, number>
  /** The parameters that each `frozen` pattern matched. */
  frozen: FrozenSummary[]
  /** Suggestions for re-exporting the model, one sentence each. */
  hints: string[]
}

interface InspectOptions {
  readonly frozen?: readonly string[]
  readonly output?: string
}

export async function inspectModel(
  model: Model,
  { frozen = [], output }: InspectOptions,
): Promise<Inspection> {
  const trained = selectOutput(model, output)
  const { problems, warnings } = await checkTrainability(trained, frozen)
  const found = listParameters(trained, frozen)
  const parameters = describeParameters(trained, found)
  const total = (part: ParameterRole): number =>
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
    operators: [...countOperators(model)]
      .map(([operator, count]) => ({ operator, count, gradient: getGradientSupport(operator) }))
      .sort((a, b) => (a.operator < b.operator ? -1 : 1)),
    parameters,
    elements: { learns: total('learns'), state: total('state'), constant: total('constant') },
    frozen: problems.length === 0 ? summarizeFrozen(frozen, found.frozen) : [],
    hints: [...warnings, ...collectHints(trained, found)],
  }
}

function getGradientSupport(operator: string): Gradient {
  if (OPERATORS.has(operator)) return 'yes'
  return FOLDABLE_OPERATORS.has(operator) ? 'constants' : 'no'
}

function describeParameters(model: Model, { parameters, frozen }: FoundParameters): Inspection['parameters'] {
  const names = getFrameworkNames(model)
  const known = new Set([...parameters, ...frozen].map(({ initializer }) => initializer))
  const constants = [...model.initializers].filter(
    ([name, { type }]) => type === 'float32' && !known.has(name),
  )
  const describeParameter = (
    parameter: ModelParameter,
    part: ParameterRole,
  ): Inspection['parameters'][number] => ({
    name: parameter.name,
    ...names.getAlias(parameter),
    shape: [...parameter.value.shape],
    part,
  })
  return [
    ...parameters.map((parameter) => describeParameter(parameter, parameter.trainable ? 'learns' : 'state')),
    ...frozen.map((parameter) => describeParameter(parameter, 'constant')),
    ...constants.map(([name, { shape }]) => ({ name, shape: [...shape], part: 'constant' as const })),
  ]
}
