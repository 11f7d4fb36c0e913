// Describes a served model to its clients: its inputs, and what each output holds.
import { DATATYPES } from '#answers/json-tensors.ts'
import { getClassNames, hasClassNames, listProbabilityNames, PREDICT } from '#answers/outputs/class-names.ts'
import { getReading } from '#answers/reading.ts'
import type { TensorDescription } from '#answers/tensors.ts'
import { getWeightsPath, isWeightsOnly } from '#federation/artifact/model-format.ts'
import { ANOMALY_SCORE } from '#training/data/data-description.ts'
import type { QuantizedPort } from '#training/tflite/quantized/record.ts'

import type { ActiveModel } from '../install/catalog.ts'
import { findUntrainedParts } from '../install/untrained.ts'
import { describeMediaInput, findMediaInput } from '../media/media-input.ts'
import type { ModelDescription } from '../runtime/messages.ts'

export const toMetadata = (model: ActiveModel): object =>
  isWeightsOnly(model.manifest) ? toWeightsMetadata(model) : toModelMetadata(model)

function toWeightsMetadata({ manifest }: ActiveModel) {
  const { name, version, format, model } = manifest
  const parameters = { path: getWeightsPath(manifest), digest: model.digest }
  return { name, versions: [String(version)], platform: format, inputs: [], outputs: [], parameters }
}

function toModelMetadata(serving: ActiveModel) {
  const { manifest, thread, personal } = serving
  const { inputs, outputs, data = {}, quantization, placeholders } = thread.description
  const media = findMediaInput(thread.description)
  const parameters = {
    classes: getClassNames(data),
    class_weights: data.classWeights,
    class_weights_estimated: data.roughWeights,
    anomaly: data.anomaly && true,
    anomaly_threshold: data.anomaly?.threshold,
    steps: data.steps,
    holds: data.holds,
    quantization: quantization?.kind,
    records: getReading(data),
    personalized: personal && personal.round > 0,
    untrained: findUntrainedParts(serving),
    // A campaign has learned its scales, whatever their values are.
    placeholders: manifest.campaign ? undefined : placeholders,
  }
  return {
    name: manifest.name,
    versions: [String(manifest.version)],
    platform: 'onnxruntime_onnx',
    inputs: inputs.map((input) =>
      tensorMetadata(
        input,
        quantization?.inputs,
        media?.name === input.name ? describeMediaInput(media) : undefined,
      ),
    ),
    outputs: [
      ...outputs.map((output) =>
        tensorMetadata(output, quantization?.outputs, describeOutput(output, thread.description)),
      ),
      ...describeDerived(thread.description),
    ],
    ...(Object.values(parameters).some((value) => value !== undefined) && { parameters }),
  }
}

/** Returns undefined for an output about which the model says nothing. */
function describeOutput(
  { name }: TensorDescription,
  { data = {}, classOutput }: ModelDescription,
): object | undefined {
  const { anomaly, classes, holds, threshold, classWeights, columns } = data
  if (anomaly) return { holds: name === ANOMALY_SCORE ? 'AnomalyScores' : 'Values' }
  if (name !== classOutput) return classes || !(holds ?? columns) ? undefined : { holds: holds ?? 'Values' }
  const kind = holds ?? (threshold === 0 ? 'Logits' : 'Probabilities')
  return { holds: classWeights ? `Weighted${kind}` : kind }
}

/** A response has these outputs only if the request names them. */
function describeDerived(model: ModelDescription): object[] {
  const { data = {}, classOutput, inputs } = model
  const { classes = [], steps = 1, anomaly } = data
  const batch = inputs[0]?.shape[0] ?? -1
  const predicts =
    classOutput !== undefined && hasClassNames(model) && !(anomaly && anomaly.threshold === undefined)
  const describe = (name: string, datatype: string, shape: number[], holds: string) => ({
    name,
    datatype,
    shape: [batch, ...shape],
    parameters: { holds, on_request: true },
  })
  const shape = [...(steps > 1 ? [steps] : []), classes.length]
  return [
    ...(predicts ? [describe(PREDICT, DATATYPES.string, [steps], 'Classes')] : []),
    ...listProbabilityNames(model)
      .slice(0, 1)
      .map((name) => describe(name, DATATYPES.float32, shape, 'Probabilities')),
  ]
}

/** Non-standard fields go under `parameters`, as the protocol requires. */
function tensorMetadata(
  { name, type, shape, columns, window }: TensorDescription,
  ports: readonly QuantizedPort[] = [],
  details?: object,
) {
  const port = ports.find((each) => each.name === name && each.scale !== undefined)
  const content = details ?? (columns && { columns, window })
  const stored = port && {
    tflite_type: port.type,
    tflite_scale: port.scale,
    tflite_zero_point: port.zeroPoint,
  }
  return {
    name,
    datatype: DATATYPES[type],
    shape,
    ...((content ?? stored) && { parameters: { ...content, ...stored } }),
  }
}
