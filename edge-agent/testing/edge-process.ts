// The edge program as a process of its own, for tests that kill it.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { COMPILED_ONCE, startable } from '#federation/process/testing/startable.ts'
import { type HubEndpoint, formatHubAddress } from '#federation/wire/endpoint.ts'

import { SIGNING } from './published.ts'

/** The program, which is also the entry of its own threads. */
export const ENTRY = startable(new URL('../main.ts', import.meta.url))
export const PROGRAM = fileURLToPath(ENTRY)

export interface EdgeProcess {
  readonly pid: number | undefined
  /** What it has logged so far, a JSON object a line. */
  readonly log: () => string
  readonly kill: (signal: NodeJS.Signals) => Promise<number | NodeJS.Signals | null>
  readonly exited: Promise<number | NodeJS.Signals | null>
  /** Fulfilled once it and all that it has started have ended: nobody is left who could write to the log. */
  readonly silent: Promise<unknown>
}

export interface EdgeProcessSettings {
  readonly hub: HubEndpoint
  readonly environment: Record<string, string>
  /** What Node.js runs, with the first arguments; the edge program unless given. */
  readonly program?: readonly string[]
}

/** @param folder for the token  @param args the command and its flags */
export async function startEdgeProcess(
  folder: string,
  args: readonly string[],
  settings: EdgeProcessSettings,
): Promise<EdgeProcess> {
  const { hub, environment, program = [PROGRAM] } = settings
  const tokenFile = join(folder, 'token')
  await writeFile(tokenFile, await hub.readToken())
  return start([...program, ...args, '--token-file', tokenFile], {
    ...environment,
    ...{ TRIBUTARY_HUB_ADDRESS: formatHubAddress(hub), TRIBUTARY_HUB_CA: hub.authority },
  })
}

/** The agent's serving process, which knows neither hub nor token. */
export function startServing(stateFolder: string, port: number): EdgeProcess {
  return start([PROGRAM, 'serve', '--state-folder', stateFolder, '--port', String(port)], SIGNING)
}

function start(args: readonly string[], env: Record<string, string>): EdgeProcess {
  const child = spawn(process.execPath, args, {
    env: { ...env, ...COMPILED_ONCE },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let log = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (log += String(data)))
  const exited = exitOf(child)
  const silent = once(child, 'close')
  const kill = async (signal: NodeJS.Signals) => {
    child.kill(signal)
    return await exited
  }
  return { pid: child.pid, log: () => log, kill, exited, silent }
}

async function exitOf(child: ChildProcess): Promise<number | NodeJS.Signals | null> {
  await once(child, 'exit')
  return child.signalCode ?? child.exitCode
}
