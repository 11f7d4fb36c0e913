// Maps each role to the module that implements it. Every worker thread and child process runs one role.
import type { Roles } from '#util/process/role.ts'

export const EDGE_ROLES: Roles = {
  trainer: async () => await import('./trainer/thread/worker.ts'),
  shard: async () => await import('#training/runtime/data-parallel/worker-thread.ts'),
  model: async () => await import('./model-server/runtime/worker.ts'),
  decoder: async () => await import('./model-server/media/decoder-thread.ts'),
  trial: async () => await import('./model-server/runtime/smoke-test-process.ts'),
  readings: async () => await import('./collector/store/thread.ts'),
  rebuilding: async () => await import('./model-server/runtime/delta-process.ts'),
  personalizing: async () => await import('./model-server/personal/build-process.ts'),
}
