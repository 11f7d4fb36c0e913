// Runs the edge program in a child process, for tests that kill it.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { COMPILE_CACHE_ENV, resolveEntry } from '#util/process/testing/bundles.ts'
import { type HubEndpoint, formatHubAddress } from '#federation/wire/endpoint.ts'

import { SIGNING } from './published-models.ts'

/** The edge program's entry file, which its worker threads also start from. */
export const ENTRY = resolveEntry(new URL('../main.ts', import.meta.url))
export const PROGRAM = fileURLToPath(ENTRY)

export interface EdgeProcess {
  readonly pid: number | undefined
  /** The log output so far, one JSON object per line. */
  readonly log: () => string
  readonly kill: (signal: NodeJS.Signals) => Promise<number | NodeJS.Signals | null>
  readonly exited: Promise<number | NodeJS.Signals | null>
  /** Resolves once the process and its children have closed their output, so that the log is complete. */
  readonly silent: Promise<unknown>
}

export interface EdgeProcessSettings {
  readonly hub: HubEndpoint
  readonly environment: Record<string, string>
  /** The script and leading arguments for Node.js. Defaults to the edge program. */
  readonly program?: readonly string[]
}

/** `args` are the command and its flags. The token file is written to `dir`. */
export async function startEdgeProcess(
  dir: string,
  args: readonly string[],
  settings: EdgeProcessSettings,
): Promise<EdgeProcess> {
  const { hub, environment, program = [PROGRAM] } = settings
  const tokenFile = join(dir, 'token')
  await writeFile(tokenFile, await hub.readToken())
  return start([...program, ...args, '--token-file', tokenFile], {
    ...environment,
    TRIBUTARY_HUB_ADDRESS: formatHubAddress(hub),
    TRIBUTARY_HUB_CA: hub.authority,
  })
}

/** Starts the agent's model server, which has neither a hub address nor a token. */
export function startServing(
  stateFolder: string,
  port: number,
  environment: Record<string, string> = {},
): EdgeProcess {
  return start([PROGRAM, 'serve', '--state-folder', stateFolder, '--port', String(port)], {
    ...SIGNING,
    ...environment,
  })
}

function start(args: readonly string[], env: Record<string, string>): EdgeProcess {
  const child = spawn(process.execPath, args, {
    env: { ...env, ...COMPILE_CACHE_ENV },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let log = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (log += String(data)))
  const exited = waitForExit(child)
  const silent = once(child, 'close')
  const kill = async (signal: NodeJS.Signals) => {
    child.kill(signal)
    return await exited
  }
  return { pid: child.pid, log: () => log, kill, exited, silent }
}

async function waitForExit(child: ChildProcess): Promise<number | NodeJS.Signals | null> {
  await once(child, 'exit')
  return child.signalCode ?? child.exitCode
}
