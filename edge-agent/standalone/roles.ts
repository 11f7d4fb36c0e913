// The child processes that only `tributary serve` starts. They are not in the edge image.
import type { Roles } from '#util/process/role.ts'

export const STANDALONE_ROLES: Roles = {
  converting: async () => await import('./tflite-process.ts'),
}
