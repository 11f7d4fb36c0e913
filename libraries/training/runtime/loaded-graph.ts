/* Wraps an inference session so that constant inputs are fed automatically on every run. */
import { InferenceSession, type Tensor } from '../onnx/onnx-runtime.ts'

import type { Tensors } from './feeds.ts'
import { sessionOptions } from '../onnx/session-options.ts'

export interface LoadedGraph {
  run: (feeds: Tensors, fetches?: Record<string, Tensor | null>) => Promise<InferenceSession.ReturnType>
  release: () => Promise<void>
}

/** Returns the fetches that request all outputs except the `skipped` ones. */
export function fetchAllBut(outputs: readonly string[], skipped: readonly string[]): Record<string, null> {
  return Object.fromEntries(outputs.filter((name) => !skipped.includes(name)).map((name) => [name, null]))
}

export async function loadOnCpu(
  file: Uint8Array,
  threads: number,
  fixed: Tensors,
): Promise<LoadedGraph & { outputNames: readonly string[] }> {
  const session = await InferenceSession.create(file, sessionOptions(threads))
  return {
    outputNames: session.outputNames,
    run: async (feeds, fetches) => {
      const all = { ...fixed, ...feeds }
      return await (fetches ? session.run(all, fetches) : session.run(all))
    },
    release: async () => await session.release(),
  }
}
