#!/usr/bin/env node
// Entry point of the `tributary` CLI. Worker roles and the edge program (first argument `edge`) also start here, so
// that one bundle contains them all. Each command loads its implementation lazily.
import { Command } from 'commander'
import { EDGE_ROLES } from '#edge-agent/roles.ts'
import { runOwnRole } from '#lib/process/role.ts'
import { HUB_ROLES } from '#hub/roles.ts'
import { SIMULATION_ROLES } from '#simulation/roles.ts'
import packageDescription from '../package.json' with { type: 'json' }
import { createCheckCommand } from './check/command.ts'
import { createDataCommand } from './data/command.ts'
import { createModelCommand } from './model/command.ts'
import { createNewCommand } from './new/command.ts'
import { createRolloutCommand } from './rollout/command.ts'
import { createRunCommand } from './run/command.ts'
import { createSimulateCommand } from './simulate/command.ts'
import type { Dependencies } from './dependencies.ts'
import { createWatchCommand } from './watch/command.ts'

const dependencies: Dependencies = {
  entry: new URL(import.meta.url),
  environment: process.env,
  now: () => Date.now(),
  random: Math.random,
}

async function runCli(): Promise<void> {
  const program = new Command('tributary')
    .description('Federated learning as a Kubernetes resource, locally or on a cluster')
    .version(packageDescription.version)
  program.addCommand(createNewCommand())
  program.addCommand(createRunCommand(dependencies))
  program.addCommand(createSimulateCommand(dependencies))
  program.addCommand(createWatchCommand(dependencies))
  program.addCommand(createRolloutCommand())
  program.addCommand(createCheckCommand())
  program.addCommand(createModelCommand())
  program.addCommand(createDataCommand())
  await program.parseAsync()
}

async function runEdge(args: readonly string[]): Promise<void> {
  const { runEdgeProgram } = await import('#edge-agent/program.ts')
  await runEdgeProgram(args, dependencies)
}

await runOwnRole({ ...EDGE_ROLES, ...HUB_ROLES, ...SIMULATION_ROLES }, async () => {
  const [command, ...args] = process.argv.slice(2)
  await (command === 'edge' ? runEdge(args) : runCli())
})
