#!/usr/bin/env node
// Entry point of the `tributary` CLI. Worker roles and the edge program (first argument `edge`) also start here, so
// that one bundle contains them all. Each command loads its implementation lazily.
import { Command } from 'commander'
import { EDGE_ROLES } from '#edge-agent/roles.ts'
import { runOwnRole } from '#federation/process/role.ts'
import { HUB_ROLES } from '#operator/roles.ts'
import { SIMULATION_ROLES } from '#simulation/roles.ts'
import packageDescription from '../package.json' with { type: 'json' }
import { checkCommand } from './check-command.ts'
import { dataCommand } from './data-command.ts'
import { modelCommand } from './model-command.ts'
import { newCommand } from './new-command.ts'
import { rolloutCommand } from './rollout-command.ts'
import { runCommand } from './run-command.ts'
import { simulateCommand } from './simulate-command.ts'
import type { Surroundings } from './surroundings.ts'
import { watchCommand } from './watch-command.ts'

const surroundings: Surroundings = {
  entry: new URL(import.meta.url),
  environment: process.env,
  now: () => Date.now(),
  random: Math.random,
}

async function runTool(): Promise<void> {
  const program = new Command('tributary')
    .description('Federated learning as a Kubernetes resource, locally or on a cluster')
    .version(packageDescription.version)
  program.addCommand(newCommand())
  program.addCommand(runCommand(surroundings))
  program.addCommand(simulateCommand(surroundings))
  program.addCommand(watchCommand(surroundings))
  program.addCommand(rolloutCommand())
  program.addCommand(checkCommand())
  program.addCommand(modelCommand())
  program.addCommand(dataCommand())
  await program.parseAsync()
}

async function runEdge(args: readonly string[]): Promise<void> {
  const { runEdgeProgram } = await import('#edge-agent/program.ts')
  await runEdgeProgram(args, surroundings)
}

await runOwnRole({ ...EDGE_ROLES, ...HUB_ROLES, ...SIMULATION_ROLES }, async () => {
  const [command, ...args] = process.argv.slice(2)
  await (command === 'edge' ? runEdge(args) : runTool())
})
