/* Compares outputs[0].holds with the end of a model's graph, and derives the threshold between two classes. */
import type { ValueInfoProto } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { describeNode, quote } from '../graph/graph.ts'
import { elementCount } from '../manifest.ts'
import { ActivationMatcher, type FinalActivation, isLogarithm } from '../onnx/final-activation.ts'
import { decodeModel, type Model, readModel } from '../onnx/read.ts'
import type { DataDescription } from './data-description.ts'
import type { OutputKind } from './output-kind.ts'
import { listPredictions } from './preprocessing.ts'

export function contradictionError(holds: OutputKind, fact: string, remedy: string): ModelError {
  return new ModelError(`outputs[0].holds of the EdgeModel is ${holds}, but ${fact}: ${remedy}`)
}

/** Values may end in any activation. The logarithms of a Softmax are logits too. */
export function assertEndingFits(
  holds: OutputKind,
  output: string,
  ending: FinalActivation | undefined,
): void {
  if (!ending || holds === 'Values') return
  const ofLogarithm = ending.kind === 'Softmax' ? 'Logits' : undefined
  const found = isLogarithm(ending) ? ofLogarithm : 'Probabilities'
  if (found === holds) return
  const form = isLogarithm(ending) ? 'log-probabilities' : 'probabilities'
  throw contradictionError(
    holds,
    `output ${quote(output)} has the ${form} of ${describeNode(ending.node)}`,
    `${found ? `declare ${found}, or ` : ''}export the model with another ending`,
  )
}

/** Returns the value above which a single score predicts class 1. Throws if the graph contradicts `holds`. */
export function findClassThreshold(
  file: Uint8Array,
  { classes, holds, steps = 1 }: Pick<DataDescription, 'classes' | 'holds' | 'steps'>,
): number | undefined {
  if (!holds) return classes?.length === 2 && endsInSigmoid(readModel(file)) ? 0.5 : undefined
  const output = holds === 'Values' ? undefined : findCheckedOutput(file, holds)
  if (!output || (classes && classes.length !== 2) || countSampleValues(output) === 2 * steps)
    return undefined
  return holds === 'Logits' ? 0 : 0.5
}

/** Returns undefined for a model with several float outputs, because agents would apply a threshold to all of them. */
function findCheckedOutput(file: Uint8Array, holds: OutputKind): ValueInfoProto | undefined {
  const { graph } = decodeModel(file)
  const [output, ...others] = graph ? listPredictions(graph) : []
  if (!output || others.length > 0) return undefined
  const model = tryReadModel(file)
  assertEndingFits(holds, output.name, model && findEnding(model, output.name))
  return output
}

/** Returns NaN if an axis has no fixed size. */
function countSampleValues({ type }: ValueInfoProto): number {
  const axes = type?.value.case === 'tensorType' ? (type.value.value.shape?.dim ?? []) : []
  return elementCount(
    axes.slice(1).map(({ value }) => (value.case === 'dimValue' ? Number(value.value) : NaN)),
  )
}

/** Only a runtime can read some models, which are served all the same. */
function tryReadModel(file: Uint8Array): Model | undefined {
  try {
    return readModel(file)
  } catch (error) {
    if (error instanceof ModelError) return undefined
    throw error
  }
}

function endsInSigmoid(model: Model): boolean {
  const ending = findEnding(model, model.outputs[0]?.name ?? '')
  return model.outputs.length === 1 && ending?.kind === 'Sigmoid' && ending.form === 'probabilities'
}

const findEnding = ({ nodes, initializers }: Model, output: string): FinalActivation | undefined =>
  new ActivationMatcher(nodes, initializers).findFinalActivation(output)
