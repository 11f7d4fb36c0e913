// Takes the place of the thread for a safetensors version, which is active on the node although nothing is loaded.
import { InferenceError, type ModelThread } from './model-thread.ts'

/** The public members of a ModelThread. */
export type ModelRuntime = Pick<ModelThread, keyof ModelThread>

export const NO_RUNTIME: ModelRuntime = {
  threads: 1,
  description: { inputs: [], outputs: [] },
  alive: true,
  isBusy: false,
  assertHasRoom: () => undefined,
  observe: () => undefined,
  run: async () => await Promise.reject(new InferenceError('failed', 'a safetensors version has no graph')),
  inUse: async (work) => await work(),
  retire: async () => await Promise.resolve(),
  terminate: async () => await Promise.resolve(),
}
