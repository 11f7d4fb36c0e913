import type { Roles } from '#util/process/role.ts'

export const SIMULATION_ROLES: Roles = {
  devices: async () => import('./engine/thread.ts'),
  alone: async () => import('./verdict/alone-thread.ts'),
}
