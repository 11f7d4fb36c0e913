// Roles of the worker threads that a simulation starts.
import type { Roles } from '#federation/process/role.ts'

export const SIMULATION_ROLES: Roles = { devices: async () => import('./thread.ts') }
