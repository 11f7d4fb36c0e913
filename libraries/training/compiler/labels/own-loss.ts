/* Finds the loss output, the label inputs and the prediction of a model that computes its own loss. */
import type { TrainingConfiguration } from '../../configuration.ts'
import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import { summarizeNames } from '../../onnx/framework-names.ts'
import type { Model } from '../../onnx/read.ts'
import { dataInputs } from '../frontend/parameters.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import type { OwnLoss } from './supervision.ts'

interface Resolved {
  loss: { type: 'Model'; output: string; labels: string[] }
  ownLoss: OwnLoss
}

/** @param stored the names under which an earlier campaign, or admission, set the loss aside */
export function resolveOwnLoss(
  model: Model,
  settings: TrainingConfiguration,
  stored: { output: string; labels: readonly string[] } | undefined,
): Resolved {
  const declared = { ...stored, ...(settings.loss.type === 'Model' && settings.loss) }
  const output = findLossOutput(model, declared.output)
  const others = model.outputs.map(({ name }) => name).filter((name) => name !== output)
  const labels = [...(declared.labels ?? inferLabels(model, output, others))]
  assertLabelInputs(model, labels, output)
  const labeled = findDependents(model.nodes, labels)
  const served = others.filter((name) => !labeled.has(name))
  if (labels.length > 0 && served.length === 0) {
    throw new ModelError(
      'every output of the model depends on a label, so nothing could be served: export the prediction as an output too',
    )
  }
  const prediction = findPrediction(served, settings.output, labels)
  return { loss: { type: 'Model', output, labels }, ownLoss: { labels, ...(prediction && { prediction }) } }
}

function findLossOutput({ outputs }: Model, declared: string | undefined): string {
  const names = outputs.map(({ name }) => name)
  const name = declared ?? (names.length === 1 ? names[0] : 'loss')
  if (name !== undefined && names.includes(name)) return name
  const problem =
    declared === undefined
      ? 'loss Model needs an output named "loss", or another name in loss.model.output'
      : `loss.model.output is ${quote(declared)}`
  throw new ModelError(`${problem}; the model's outputs are ${summarizeNames(names)}`)
}

/** Returns the inputs that the loss needs and no other output does. */
function inferLabels({ inputs, nodes }: Model, loss: string, others: readonly string[]): string[] {
  if (others.length === 0) return []
  return inputs
    .map(({ name }) => name)
    .filter((name) => {
      const dependents = findDependents(nodes, [name])
      return dependents.has(loss) && !others.some((output) => dependents.has(output))
    })
}

function assertLabelInputs({ inputs, nodes }: Model, labels: readonly string[], loss: string): void {
  const names = inputs.map(({ name }) => name)
  for (const [index, label] of labels.entries()) {
    const what = `loss.model.labels has ${quote(label)}`
    if (!names.includes(label))
      throw new ModelError(`${what}; the model's inputs are ${summarizeNames(names)}`)
    if (labels.indexOf(label) !== index) throw new ModelError(`${what} twice`)
    if (!findDependents(nodes, [label]).has(loss))
      throw new ModelError(`${what}, but output ${quote(loss)} does not depend on that input`)
  }
  if (labels.length > 0 && labels.length === names.length)
    throw new ModelError('loss.model.labels has every input of the model; at least one must take the samples')
}

function findPrediction(
  served: readonly string[],
  declared: string | undefined,
  labels: readonly string[],
): OwnLoss['prediction'] {
  if (declared === undefined) {
    const [name] = served
    return name !== undefined && served.length === 1 && labels.length > 0
      ? { name, isNamed: false }
      : undefined
  }
  if (served.includes(declared)) return { name: declared, isNamed: true }
  throw new ModelError(
    `output is ${quote(declared)}; with loss Model it names the prediction, which is neither the loss nor computed ` +
      `from a label${served.length > 0 ? `: ${summarizeNames([...served])}` : ''}`,
  )
}

/** Reading only a shape does not count: exporters take the batch size from any input. */
function findDependents(nodes: Model['nodes'], sources: readonly string[]): Set<string> {
  const found = new Set(sources)
  for (const node of nodes) {
    if (!dataInputs(node).some((name) => found.has(name))) continue
    for (const name of node.outputs) if (name !== '') found.add(name)
  }
  return found
}

export function warnAboutUnusedLoss({ storedLoss }: Model, { loss }: TrainingConfiguration): string[] {
  if (!storedLoss || loss.type === 'Model') return []
  return [
    `the model's own loss ${quote(storedLoss.output)} is unused, because training.loss.type is ${loss.type}; ` +
      'set it to Model to train with that loss',
  ]
}

/** Class weights and similar buffers look like parameters in an ONNX file. Training would shrink them, and the loss. */
export function warnAboutLossWeights({ supervision, nodes, parameters }: PreparedModel): string[] {
  const labeled = findDependents(nodes, supervision?.ownLoss?.labels ?? [])
  if (labeled.size === 0) return []
  const unlabeled = nodes.filter(({ inputs }) => !inputs.some((name) => labeled.has(name)))
  const readElsewhere = new Set(unlabeled.flatMap(({ inputs }) => inputs))
  const names = parameters.filter(({ name }) => !readElsewhere.has(name)).map(({ name }) => name)
  if (names.length === 0) return []
  return [
    `training changes ${summarizeNames(names)}, which the model uses only with labels; list fixed values, such as ` +
      'class weights, in frozenParameters',
  ]
}
