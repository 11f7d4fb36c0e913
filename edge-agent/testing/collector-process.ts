// Runs a collector in a child process and reads the rows that it has stored.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

import type { HubEndpoint } from '#federation/wire/endpoint.ts'

import { type EdgeProcess, PROGRAM, startEdgeProcess } from './edge-process.ts'

export const PROFILE = 'f0000000-0000-4000-8000-00000000000b'

export interface CollectorSettings {
  readonly hub: HubEndpoint
  /** In the format that the operator generates. */
  readonly sensors: readonly object[]
  readonly actuators?: readonly object[]
  /** Inference port of the node's agent. */
  readonly agentPort?: number
  /** Security settings of the agent's port, in the format that the operator generates. */
  readonly agent?: object | undefined
  /** In the format that the operator generates. */
  readonly offers?: object
  /** In the format that the operator generates. */
  readonly reporting?: object
  /** Path of the edge program's entry file. */
  readonly program?: string
}

/** @param dir holds the databases (readings/), Secrets (secrets/) and certificates (certificates/) */
export async function startCollector(
  dir: string,
  {
    hub,
    sensors,
    actuators = [],
    agent,
    offers,
    reporting,
    agentPort = 8000,
    program = PROGRAM,
  }: CollectorSettings,
): Promise<EdgeProcess> {
  const flags = ['readings', 'secrets', 'certificates'].flatMap((name) => [
    ...[`--${name}-folder`, join(dir, name)],
  ])
  const environment = {
    // The operator sets the same value.
    NODE_OPTIONS: '--max-semi-space-size=1',
    // A pod has its own /tmp.
    TMPDIR: dir,
    TRIBUTARY_PROFILE: PROFILE,
    TRIBUTARY_NODE_NAME: 'edge-a',
    TRIBUTARY_NODE_ADDRESS: '127.0.0.1',
    TRIBUTARY_AGENT_PORT: String(agentPort),
    TRIBUTARY_COLLECTION: JSON.stringify({ sensors, actuators, agent, offers, reporting }),
  }
  return await startEdgeProcess(dir, ['collect', ...flags], { hub, environment, program: [program] })
}

/** Reads a sensor's rows as a training pod does. Works while the collector is writing and after it was killed. */
export function readReadings(dir: string, sensor: string): Record<string, unknown>[] {
  const file = join(dir, 'readings', `${sensor}.sqlite`)
  if (!existsSync(file)) return []
  using database = new DatabaseSync(file, { timeout: 10_000 })
  const tables = database.prepare("SELECT name FROM sqlite_schema WHERE name = 'readings'").all()
  if (tables.length === 0) return []
  return database
    .prepare('SELECT * FROM readings')
    .all()
    .map((row) => ({ ...row }))
}
