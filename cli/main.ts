#!/usr/bin/env node
// CLI entry point. Workers and the edge program (`tributary edge`) also start here, so it imports only their loaders.
import { EDGE_ROLES } from '#edge-agent/roles.ts'
import { STANDALONE_ROLES } from '#edge-agent/standalone/roles.ts'
import { runOwnRole } from '#util/process/role.ts'
import { HUB_ROLES } from '#hub/roles.ts'
import { SIMULATION_ROLES } from '#simulation/roles.ts'
import { getSiteRoles } from '#site-agent/roles.ts'
import type { Dependencies } from './dependencies.ts'
import { explainMissingRuntime } from './platform.ts'

const dependencies: Dependencies = {
  entry: new URL(import.meta.url),
  environment: process.env,
  now: () => Date.now(),
  random: Math.random,
}

async function runEdge(args: readonly string[]): Promise<void> {
  const { runEdgeProgram } = await import('#edge-agent/program.ts')
  await runEdgeProgram(args, dependencies)
}

async function runCommand(): Promise<void> {
  const { createProgram } = await import('./program.ts')
  await createProgram(dependencies).parseAsync()
}

const seed = async () => import('./simulate/seed-thread.ts')
const roles = { ...EDGE_ROLES, ...STANDALONE_ROLES, ...HUB_ROLES, ...SIMULATION_ROLES, seed }

explainMissingRuntime()
await runOwnRole({ ...roles, ...getSiteRoles(dependencies) }, async () => {
  const [command, ...args] = process.argv.slice(2)
  await (command === 'edge' ? runEdge(args) : runCommand())
})
