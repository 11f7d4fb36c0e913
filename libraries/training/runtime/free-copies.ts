import type { InferenceSession, Tensor } from 'onnxruntime-node'

/** Frees onnxruntime-node's redundant output copies now. Waiting for garbage collection causes page faults. */
export function freeOutputCopies(
  outputs: InferenceSession.OnnxValueMapType,
  fetches: Readonly<Record<string, Tensor | null>>,
): void {
  for (const [name, target] of Object.entries(fetches)) {
    const copy = outputs[name]?.data
    if (!target || !ArrayBuffer.isView(copy) || copy.buffer === getBuffer(target)) continue
    if (copy.buffer instanceof ArrayBuffer) copy.buffer.transfer(0)
  }
}

function getBuffer({ data }: Tensor): unknown {
  return ArrayBuffer.isView(data) ? data.buffer : undefined
}
