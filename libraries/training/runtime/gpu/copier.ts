/* Copies float32 tensors to or from the GPU with a graph of Identity nodes, because the binding has no copy API. */
import { InferenceSession, type Tensor } from '../../onnx/onnx-runtime.ts'

import type { Tensors } from '../feeds.ts'
import { buildCopyGraph, gpuOptions } from './provider.ts'

export interface Copier {
  /** Each copy has the name of its original. Dispose of GPU copies before releasing the copier. */
  copy: (tensors: Tensors) => Promise<Tensors>
  release: () => Promise<void>
}

export async function createCopier(
  entries: readonly { name: string; shape: readonly number[] }[],
  to: 'cpu' | 'gpu-buffer',
): Promise<Copier> {
  const session = await InferenceSession.create(buildCopyGraph(entries.map(({ shape }) => shape)), {
    ...gpuOptions(1),
    preferredOutputLocation: to,
  })
  return {
    copy: async (tensors) => {
      const feeds = entries.map(({ name }, index) => [`in.${index}`, getTensor(tensors, name)] as const)
      const copies = await session.run(Object.fromEntries(feeds))
      return Object.fromEntries(entries.map(({ name }, index) => [name, getTensor(copies, `out.${index}`)]))
    },
    release: async () => await session.release(),
  }
}

export function getTensor(tensors: Readonly<Tensors>, name: string): Tensor {
  const found = tensors[name]
  if (!found) throw new Error(`unreachable: there is no tensor ${name}`)
  return found
}
