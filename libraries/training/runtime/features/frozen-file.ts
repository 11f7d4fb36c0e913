/*
 * Nodes receive a model's frozen weights as one file: the base weights, followed by the backbone's ONNX file. Edge
 * controllers since 0.2.0 pass that file on, whereas they would drop a field that they do not know.
 */
import { open } from 'node:fs/promises'

import type { TrainingManifest } from '../../manifest.ts'
import type { GraphFile } from '../graph-file.ts'

interface Frozen<Backbone> {
  readonly base?: Uint8Array | undefined
  readonly backbone?: Backbone | undefined
}

/** Returns undefined if the model has neither part. */
export function joinFrozenFile({ base, backbone }: Frozen<Uint8Array>): Uint8Array | undefined {
  return base && backbone ? Buffer.concat([base, backbone]) : (base ?? backbone)
}

/** Reads the base weights into shared memory, so that all threads use one copy. The backbone is read on demand. */
export async function openFrozenFile(path: string, manifest: TrainingManifest): Promise<Frozen<GraphFile>> {
  const baseBytes = manifest.base?.bytes ?? 0
  const backboneBytes = manifest.backbone?.bytes ?? 0
  const read = async (into: Uint8Array, position: number): Promise<Uint8Array> => {
    await using file = await open(path)
    const { size } = await file.stat()
    const expected = baseBytes + backboneBytes
    if (size !== expected) throw new RangeError(`base has ${size} bytes, expected ${expected}`)
    for (let done = 0; done < into.length;) {
      const { bytesRead } = await file.read(into, done, into.length - done, position + done)
      if (bytesRead === 0) throw new RangeError('base was truncated while it was read')
      done += bytesRead
    }
    return into
  }
  return {
    base: await read(new Uint8Array(new SharedArrayBuffer(baseBytes)), 0),
    backbone: manifest.backbone && (async () => await read(new Uint8Array(backboneBytes), baseBytes)),
  }
}
