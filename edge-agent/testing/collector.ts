// A collector as a process of its own, and what it has kept.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

import type { HubEndpoint } from '#federation/wire/endpoint.ts'

import { type EdgeProcess, PROGRAM, startEdgeProcess } from './edge-process.ts'

export const PROFILE = 'f0000000-0000-4000-8000-00000000000b'

export interface CollectorSettings {
  readonly hub: HubEndpoint
  /** As the operator writes them. */
  readonly sensors: readonly object[]
  readonly actuators?: readonly object[]
  /** Where the node's agent answers. */
  readonly agentPort?: number
  /** How its port is protected, as the operator writes it. */
  readonly agent?: object | undefined
  /** The edge program's file. */
  readonly program?: string
}

/** @param folder for its databases, in readings, and its Secrets, in secrets */
export async function startCollector(
  folder: string,
  { hub, sensors, actuators = [], agent, agentPort = 8000, program = PROGRAM }: CollectorSettings,
): Promise<EdgeProcess> {
  const flags = ['readings', 'secrets', 'certificates'].flatMap((name) => [
    ...[`--${name}-folder`, join(folder, name)],
  ])
  const environment = {
    // As the operator sets it.
    NODE_OPTIONS: '--max-semi-space-size=1',
    TRIBUTARY_PROFILE: PROFILE,
    TRIBUTARY_NODE_NAME: 'edge-a',
    TRIBUTARY_NODE_ADDRESS: '127.0.0.1',
    TRIBUTARY_AGENT_PORT: String(agentPort),
    TRIBUTARY_COLLECTION: JSON.stringify({ sensors, actuators, agent }),
  }
  return await startEdgeProcess(folder, ['collect', ...flags], { hub, environment, program: [program] })
}

/** As a training pod reads them, while a collector writes or after it was killed. */
export function readingsOf(folder: string, sensor: string): Record<string, unknown>[] {
  const file = join(folder, 'readings', `${sensor}.sqlite`)
  if (!existsSync(file)) return []
  using database = new DatabaseSync(file, { timeout: 10_000 })
  const tables = database.prepare("SELECT name FROM sqlite_schema WHERE name = 'readings'").all()
  if (tables.length === 0) return []
  return database
    .prepare('SELECT * FROM readings')
    .all()
    .map((row) => ({ ...row }))
}
