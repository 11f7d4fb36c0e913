import type { Roles } from '#util/process/role.ts'

export const HUB_ROLES: Roles = {
  compiler: async () => import('./compiler/worker.ts'),
  unmasker: async () => import('#federation/coordinator/groups/sum-worker.ts'),
}
