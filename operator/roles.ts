// Roles of the child processes that the hub starts.
import type { Roles } from '#federation/process/role.ts'

export const HUB_ROLES: Roles = { compiler: async () => import('./hub/compiler-process.ts') }
