// Extracts the weights of an ONNX version, under the names that a container trainer gets.
import { readTensorFile } from '#hub/compiler/tensors/read.ts'
import { encodeSafetensors } from '#util/safetensors/file.ts'

export function extractWeights(onnx: Uint8Array): { bytes: Uint8Array; warnings: readonly string[] } {
  const { tensors, tied, warnings } = readTensorFile(onnx)
  if (tensors.size === 0) throw new Error('the version has no named weights; use --format onnx')
  // safetensors has no aliases, and load_state_dict() expects every name.
  const copies = [...tied].flatMap(([name, to]) => {
    const tensor = tensors.get(to)
    return tensor && !tensors.has(name) ? [{ ...tensor, name }] : []
  })
  return { bytes: encodeSafetensors([...tensors.values(), ...copies]), warnings }
}
