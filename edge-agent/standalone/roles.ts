// The child processes that only `tributary serve` starts. They are not in the edge image.
import type { Roles } from '#lib/process/role.ts'

export const STANDALONE_ROLES: Roles = {
  converting: async () => await import('./tflite-process.ts'),
}
