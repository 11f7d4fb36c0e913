import type { InferenceSession, Tensor } from 'onnxruntime-node'

/**
 * Frees the redundant copy that onnxruntime-node makes of each preallocated output. Left to the garbage collector, the
 * copies pile up and new ones land on unmapped pages; the page faults cost more than the copying.
 */
export function freeOutputCopies(
  outputs: InferenceSession.OnnxValueMapType,
  fetches: Readonly<Record<string, Tensor | null>>,
): void {
  for (const [name, target] of Object.entries(fetches)) {
    const copy = outputs[name]?.data
    if (!target || !(copy instanceof Float32Array) || copy.buffer === getBuffer(target)) continue
    if (copy.buffer instanceof ArrayBuffer) copy.buffer.transfer(0)
  }
}

function getBuffer({ data }: Tensor): unknown {
  return data instanceof Float32Array ? data.buffer : undefined
}
