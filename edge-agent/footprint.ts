// Keeps the memory of edge processes small. The pods' manifests also limit V8's young generation, with NODE_OPTIONS.
import { setFlagsFromString } from 'node:v8'

import { trimMemory } from '#kernels/native-kernels.ts'
import { shrinkHeapSoon } from '#util/process/memory.ts'

const TRIM_INTERVAL_MS = 5_000

export function returnUnusedMemory(): void {
  // glibc keeps what V8's compilers and ONNX Runtime have freed, which is 15 MB in a busy agent.
  setInterval(trimMemory, TRIM_INTERVAL_MS).unref()
  shrinkHeapSoon()
  // A new thread means that a model or a job is being loaded.
  process.on('worker', shrinkHeapSoon)
}

/** For a process that only waits and copies bytes. V8's optimizing compilers take about 6 MB once they have run. */
export function disableOptimizers(): void {
  setFlagsFromString('--no-maglev')
  setFlagsFromString('--no-turbofan')
}
