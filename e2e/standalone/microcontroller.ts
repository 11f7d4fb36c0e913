// Runs the example client, which stands in for firmware, as a child process.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

import { checkoutFolder } from '#build/common/paths.ts'
import { ensureVenv, NO_COMPILE, readRequirements } from '../clients/python-venv.ts'

const FOLDER = join(checkoutFolder, 'examples/microcontroller')

export type ClientEvent = Record<string, unknown>

export const toArguments = (flags: object): string[] =>
  Object.entries(flags).flatMap(([name, value]) => [`--${name}`, ...[value].flat().map(String)])

export async function ensureMicroPython(): Promise<string> {
  return await ensureVenv([NO_COMPILE, ...(await readRequirements(join(FOLDER, 'requirements.txt')))])
}

export class Microcontroller {
  readonly #child: ChildProcess

  constructor(python: string, args: readonly string[], onEvent: (event: ClientEvent) => unknown) {
    const child = spawn(python, ['-B', join(FOLDER, 'main.py'), '--broker', '127.0.0.1', ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    createInterface(child.stdout).on('line', (line) => onEvent(JSON.parse(line) as ClientEvent))
    this.#child = child
  }

  async cutPower(): Promise<void> {
    if (this.#child.kill('SIGKILL')) await once(this.#child, 'close')
  }
}
