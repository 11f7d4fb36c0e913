// Maps each worker thread and child process role of the edge program to the module that implements it.
import type { Roles } from '#federation/process/role.ts'

export const EDGE_ROLES: Roles = {
  trainer: async () => await import('./train/thread.ts'),
  shard: async () => await import('#training/runtime/data-parallel/worker-thread.ts'),
  model: async () => await import('./agent/thread.ts'),
  trial: async () => await import('./agent/trial.ts'),
  readings: async () => await import('./collect/store/thread.ts'),
  rebuilding: async () => await import('./agent/rebuilding-process.ts'),
}
