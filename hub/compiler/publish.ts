// The job that writes a campaign's parameters into its model.
import { readFile } from 'node:fs/promises'
import type { OutputFile, PublishParts } from '#federation/coordinator/compiler.ts'
import { isTensorDescriptor, TensorDescriptor } from '#federation/trainer/descriptor.ts'
import { withAnomalyThreshold } from '#training/data/anomaly-score.ts'
import { withClassThreshold } from '#training/data/data.ts'
import { readManifest } from '#training/manifest.ts'
import { publishModel } from '#training/onnx/publish.ts'
import { withTfliteForm } from '#training/tflite/form.ts'
import type { WriteOutput } from './output.ts'
import { readTensorFile } from './tensors/read.ts'
import { writeParameters } from './tensors/write.ts'

export async function publish(parts: PublishParts, output: WriteOutput): Promise<OutputFile> {
  const descriptor: unknown = JSON.parse(await readFile(parts.manifest, 'utf8'))
  const parameters = await readFile(parts.parameters)
  if (isTensorDescriptor(descriptor)) {
    // Only the bytes of weights change, so the recipe of a .tflite form stays valid.
    const file = readTensorFile(await readFile(parts.model))
    return output(writeParameters(file, TensorDescriptor.parse(descriptor), parameters))
  }
  const manifest = readManifest(descriptor)
  const published = await publishModel(await readFile(parts.model), manifest, parameters)
  const described = manifest.loss.type === 'Model' ? withClassThreshold(published) : published
  return output(withTfliteForm(withAnomalyThreshold(described, parts.anomalyThreshold)))
}
