// The job that writes a campaign's parameters into its model.
import { readFile } from 'node:fs/promises'
import type { OutputFile, PublishParts } from '#federation/coordinator/compiler.ts'
import { isTensorDescriptor, TensorDescriptor } from '#federation/trainer/descriptor.ts'
import { withAnomalyThreshold } from '#training/data/anomaly-score.ts'
import { withClassWeights } from '#training/data/stored-weights.ts'
import { withCampaignSettings, withClassThreshold } from '#training/data/data.ts'
import { readManifest } from '#training/manifest.ts'
import { publishModel } from '#training/onnx/publish.ts'
import { withTfliteForm } from '#training/tflite/form.ts'
import { readRecord } from '#training/tflite/quantized/record.ts'
import type { WriteOutput } from './output.ts'
import { withQuantizedForm } from './quantized/form.ts'
import { readTensorFile } from './tensors/read.ts'
import { writeParameters } from './tensors/write.ts'

export async function publish(parts: PublishParts, output: WriteOutput): Promise<OutputFile> {
  const descriptor: unknown = JSON.parse(await readFile(parts.manifest, 'utf8'))
  const parameters = await readFile(parts.parameters)
  const finish = async (onnx: Uint8Array): Promise<OutputFile> =>
    output(await withQuantizedForm(onnx, parts.form, parts.formResults ?? {}))
  if (isTensorDescriptor(descriptor)) {
    const model = await readFile(parts.model)
    const pieces = writeParameters(readTensorFile(model), TensorDescriptor.parse(descriptor), parameters)
    // Only the bytes of weights change, so the recipe of a float32 .tflite form stays valid.
    return readRecord(model) ? finish(Buffer.concat(pieces)) : output(pieces)
  }
  const manifest = readManifest(descriptor)
  const published = await publishModel(await readFile(parts.model), manifest, parameters)
  const described = manifest.loss.type === 'Model' ? withClassThreshold(published) : published
  const weighted = withClassWeights(described, {
    trained: manifest.classWeights,
    measured: parts.classWeights,
    continues: true,
    nestsWeights: parts.nestsWeights,
  })
  return finish(
    withTfliteForm(withAnomalyThreshold(withCampaignSettings(weighted, parts), parts.anomalyThreshold)),
  )
}
