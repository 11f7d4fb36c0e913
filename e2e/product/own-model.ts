// An example's model answers no requests until it is trained. Scenarios that need a version 1 that answers, or that a
// rollout can return to, use a copy with one changed bit, which counts as a user's own file.
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { decodeModel } from '#training/onnx/read.ts'
import { computeDigest } from '#util/digest.ts'

export async function readOwnModel(folder: string): Promise<Buffer> {
  const model = decodeModel(await readFile(path.join(folder, 'model.onnx')))
  const weights = model.graph?.initializer.find(({ name }) => name.endsWith('weight'))?.rawData
  if (!weights) throw new Error(`the model in ${folder} has no weights`)
  weights.set([(weights[0] ?? 0) ^ 1])
  return Buffer.from(toBinary(ModelProtoSchema, model))
}

/** Changes a folder that `tributary new` has written. */
export async function useOwnModel(folder: string): Promise<void> {
  const model = await readOwnModel(folder)
  const manifest = path.join(folder, 'manifests/edge-model.yaml')
  await writeFile(path.join(folder, 'model.onnx'), model)
  await writeFile(manifest, (await readFile(manifest, 'utf8')).replace(/sha256:\w{64}/, computeDigest(model)))
}
