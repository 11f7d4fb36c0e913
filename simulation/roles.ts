// Roles of the worker threads that a simulation starts.
import type { Roles } from '#lib/process/role.ts'

export const SIMULATION_ROLES: Roles = { devices: async () => import('./engine/thread.ts') }
