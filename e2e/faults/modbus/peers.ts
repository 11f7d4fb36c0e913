// Installs and runs Node-RED and a pymodbus server, both on 127.0.0.1.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

import { withLockWaiting } from '#build/common/lock.ts'
import { stateFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { ensureVenv } from '#e2e/clients/python-venv.ts'
import { PIP_OPTIONS } from '#e2e/clients/python.ts'

const PACKAGES = { 'node-red': '5.0.7', 'node-red-contrib-modbus': '5.60.2' }
export const VERSIONS = { ...PACKAGES, 'modbus-serial': '8.0.25', pymodbus: '3.17.0' }
const INSTALL_MS = 10 * 60_000

/** Each unit's raw temperature and speed registers, or null if reading them fails. */
export type PlcInputs = readonly (readonly [temperature: number, speed: number] | null)[]

export interface ModbusPlc extends AsyncDisposable {
  /** Sets the inputs, and returns each unit's coil and raw set point register. */
  readonly exchange: (inputs: PlcInputs) => Promise<unknown>
}

export async function startPlc(port: number): Promise<ModbusPlc> {
  const python = await ensureVenv([...PIP_OPTIONS, `pymodbus==${VERSIONS.pymodbus}`])
  const script = join(import.meta.dirname, 'plc.py')
  const child = spawn(python, [script, String(port)], { stdio: ['pipe', 'pipe', 'inherit'] })
  const replies = createInterface(child.stdout)[Symbol.asyncIterator]()
  const exchange = async (inputs: PlcInputs): Promise<unknown> => {
    child.stdin.write(`${JSON.stringify(inputs)}\n`)
    const line = await replies.next()
    if (line.done) throw new Error('plc.py exited')
    return JSON.parse(line.value)
  }
  return { exchange, ...killOnDispose(child) }
}

export async function startNodeRed(
  folder: string,
  flow: string,
  env: Readonly<Record<string, string>>,
): Promise<AsyncDisposable> {
  const modules = await ensureNodeRed()
  // Without an editor and HTTP nodes, Node-RED opens no port.
  const settings = { uiHost: '127.0.0.1', httpAdminRoot: false, httpNodeRoot: false, credentialSecret: false }
  const settingsFile = join(folder, 'settings.json')
  await writeFile(settingsFile, JSON.stringify({ ...settings, logging: { console: { level: 'warn' } } }))
  // Node-RED may write beside its flow file.
  await copyFile(flow, join(folder, 'flow.json'))
  const flags = ['--no-telemetry', '--userDir', folder, '--settings', settingsFile]
  const args = [join(modules, 'node-red/red.js'), ...flags, join(folder, 'flow.json')]
  return killOnDispose(
    spawn(process.execPath, args, { env: { ...env, HOME: folder }, stdio: ['ignore', 'inherit', 'inherit'] }),
  )
}

async function ensureNodeRed(): Promise<string> {
  const cwd = join(stateFolder, 'programs', `node-red-${Object.values(VERSIONS).join('-')}`)
  await withLockWaiting(
    { file: `${cwd}.lock`, what: 'installing Node-RED', limitMs: INSTALL_MS },
    async () => {
      if (existsSync(join(cwd, 'complete'))) return
      // The Modbus nodes download their fork of modbus-serial from outside the npm registry, so the original replaces it.
      const overrides = { '@openp4nr/modbus-serial': `npm:modbus-serial@${VERSIONS['modbus-serial']}` }
      await mkdir(cwd, { recursive: true })
      await writeFile(join(cwd, 'package.json'), JSON.stringify({ dependencies: PACKAGES, overrides }))
      const flags = ['--ignore-scripts', '--omit=optional', '--no-audit', '--no-update-notifier']
      await run('npm', ['install', ...flags], { cwd, timeoutMs: INSTALL_MS })
      await writeFile(join(cwd, 'complete'), '')
    },
  )
  return join(cwd, 'node_modules')
}

function killOnDispose(child: ChildProcess): AsyncDisposable {
  const closed = once(child, 'close')
  return {
    [Symbol.asyncDispose]: async () => {
      child.kill('SIGKILL')
      await closed
    },
  }
}
