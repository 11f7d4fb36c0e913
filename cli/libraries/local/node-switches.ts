// Lets another process switch a node of a local run off and on. A node is off while `off/<node>` exists in the run's state
// directory, which only its user can enter.
import { existsSync, globSync, lstatSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as z from 'zod'
import { STATE_DIR_PREFIX } from './state-dir.ts'

const RECORD = 'run.json'
const OFF_DIR = 'off'

const RunRecord = z.object({
  formatVersion: z.literal(1),
  pid: z.int().positive(),
  /** Tells the run from a later process with its PID. */
  started: z.string(),
  folder: z.string(),
  nodes: z.array(z.string()),
})

export type LocalRun = z.output<typeof RunRecord> & { readonly root: string }

/** Makes this process's run visible to `findRuns`. */
export function announceRun(root: string, run: Pick<LocalRun, 'folder' | 'nodes'>): void {
  const { pid } = process
  mkdirSync(join(root, OFF_DIR))
  writeFileSync(join(root, RECORD), JSON.stringify({ formatVersion: 1, pid, started: getStart(pid), ...run }))
}

/** Lists this user's runs. A run that was killed leaves its directory, and is omitted. */
export function findRuns(tempDir: string): LocalRun[] {
  return globSync(`${STATE_DIR_PREFIX}*/${RECORD}`, { cwd: tempDir }).flatMap((path) => {
    const root = join(tempDir, dirname(path))
    try {
      if (lstatSync(root).uid !== process.getuid?.()) return []
      const run = RunRecord.parse(JSON.parse(readFileSync(join(root, RECORD), 'utf8')))
      // Throws if there is no such process.
      process.kill(run.pid, 0)
      return getStart(run.pid) === run.started ? [{ ...run, root }] : []
    } catch {
      return []
    }
  })
}

/** Node manifests are not validated, so a name may have any character. */
const getSwitch = (root: string, node: string): string =>
  join(root, OFF_DIR, `node-${encodeURIComponent(node)}`)

export const isSwitchedOff = (root: string, node: string): boolean => existsSync(getSwitch(root, node))

export function setSwitch(root: string, node: string, position: 'on' | 'off'): void {
  if (position === 'off') writeFileSync(getSwitch(root, node), '')
  else rmSync(getSwitch(root, node), { force: true })
}

/** Returns when the process started, in clock ticks since boot, or '' if the system does not say. */
function getStart(pid: number): string {
  const path = `/proc/${pid}/stat`
  if (!existsSync(path)) return ''
  const afterCommand = readFileSync(path, 'utf8').replace(/^.*\) /s, '')
  return afterCommand.split(' ')[19] ?? ''
}
