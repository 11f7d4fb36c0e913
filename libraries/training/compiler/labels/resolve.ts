/*
 * Decides what a campaign's loss compares, from its settings and from the data settings in the model file. Rejects
 * combinations that would train the wrong thing.
 */
import { getLossActivation, type TrainingConfiguration } from '../../configuration.ts'
import { findReconstruction } from '../../data/anomaly-score.ts'
import { ANOMALY_SCORE, type DataDescription, parseDescription } from '../../data/data-description.ts'
import { splitLabelScale } from '../../data/scaled-output.ts'
import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import type { Model } from '../../onnx/read.ts'
import { prepareModel, type PreparedModel, type PrepareOptions, selectOutput } from '../frontend/prepare.ts'
import { resolveOwnLoss } from './own-loss.ts'
import type { Supervision } from './supervision.ts'

export interface SupervisedModel {
  /** The model that was prepared: in scaled units, and with its stored loss if the campaign uses that. */
  readonly model: Model
  readonly prepared: PreparedModel
  /** The given settings. Loss Model has all its names filled in, because publishing needs them. */
  readonly settings: TrainingConfiguration
}

export function prepareSupervised(
  given: Model,
  settings: TrainingConfiguration,
  options: Omit<PrepareOptions, 'alsoCompute'> = {},
): SupervisedModel {
  const { model, description, scaled, reconstruction } = readDataSettings(selectSource(given, settings.loss))
  const own = settings.loss.type === 'Model' ? resolveOwnLoss(model, settings, given.storedLoss) : undefined
  const output = own?.loss.output ?? settings.output ?? reconstruction?.output
  const supervision: Supervision = {
    ...(description.holds && { holds: description.holds }),
    ...(scaled && { scale: scaled.scale }),
    ...(reconstruction && { reconstruction }),
    ...describeIgnored(description),
    ...(own && { ownLoss: { ...own.ownLoss, classes: description.classes?.length } }),
  }
  assertLossFits(settings, supervision, scaled?.output)
  const alsoCompute = own ? listObserved(supervision).filter((name) => name !== output) : []
  const prepared = prepareModel(selectOutput(model, output), settings.frozen, { ...options, alsoCompute })
  return {
    model,
    prepared: { ...prepared, supervision },
    settings: { ...settings, ...(own && { loss: own.loss }) },
  }
}

/** A published version keeps its own loss outside its graph. Only loss Model needs that part. */
export function selectSource(model: Model, { type }: { type: string }): Model {
  return type === 'Model' && model.storedLoss ? model.storedLoss.read() : model
}

interface DataSettings {
  /** Without the nodes that only serving needs: the anomaly score and the conversion to raw units. */
  model: Model
  description: DataDescription
  scaled: ReturnType<typeof splitLabelScale>
  reconstruction: Supervision['reconstruction']
}

export function readDataSettings(source: Model): DataSettings {
  const description = parseDescription(source.dataDescription) ?? {}
  const scaled = splitLabelScale(source)
  const model = scaled?.model ?? source
  const reconstruction = description.anomaly && findReconstruction(model)
  const outputs = model.outputs.filter(({ name }) => !reconstruction || name !== ANOMALY_SCORE)
  return { model: { ...model, outputs }, description, scaled, reconstruction }
}

function describeIgnored({ ignore = [] }: DataDescription): Pick<Supervision, 'ignored'> {
  if (ignore.length === 0) return {}
  return { ignored: { value: ignore.map(Number).find((value) => Number.isFinite(value)) } }
}

/** Lists the values that evaluation reads besides the loss. */
function listObserved({ ownLoss, reconstruction }: Supervision): string[] {
  const names = [ownLoss?.prediction?.name, reconstruction?.output]
  return [...new Set(names.filter((name) => name !== undefined))]
}

function assertLossFits(
  { loss, output }: TrainingConfiguration,
  { reconstruction, scale }: Supervision,
  scaledOutput: string | undefined,
): void {
  if (!reconstruction && !scale) return
  const field = reconstruction ? 'reconstruct' : 'scale'
  if (getLossActivation(loss)) {
    throw new ModelError(
      `loss ${loss.type} is for classes, but the EdgeModel has outputs[0].${field}: use MeanSquaredError, Huber or Model`,
    )
  }
  const expected = reconstruction?.output ?? scaledOutput ?? ''
  if (output !== undefined && output !== expected)
    throw new ModelError(`output is ${quote(output)}, but outputs[0].${field} applies to ${quote(expected)}`)
}
