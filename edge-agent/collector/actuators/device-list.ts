// Stores the devices that may need a fail-safe command. The list survives sensor renames and database loss.
import { readFileSync } from 'node:fs'
import { rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type { Logger } from 'pino'
import * as z from 'zod'

const Names = z.array(z.string())
const SAVE_MS = 1_000

export class DeviceList {
  /** Device names saved by the previous process. */
  readonly restored: readonly string[]
  readonly #file: string
  #saved: ReadonlySet<string>
  #nextMs = 0

  /** @param dir the DeviceProfile's directory on the node */
  constructor(dir: string, actuator: string, log: Logger) {
    this.#file = join(dir, `${actuator}.devices-v1.json`)
    this.restored = readNames(this.#file, log.child({ actuator }))
    this.#saved = new Set(this.restored)
  }

  /** Safe to call often: writes only changes, and never blocks on the disk. */
  update(currentNames: () => readonly string[]): void {
    if (performance.now() < this.#nextMs) return
    this.#nextMs = Infinity
    // Ignore errors: the sensors already report disk failures, and the next update retries.
    this.#save(currentNames()).catch(() => {})
  }

  async #save(names: readonly string[]): Promise<void> {
    try {
      if (names.length === this.#saved.size && names.every((name) => this.#saved.has(name))) return
      await writeFile(`${this.#file}.new`, JSON.stringify(names), { flush: true })
      await rename(`${this.#file}.new`, this.#file)
      this.#saved = new Set(names)
    } finally {
      this.#nextMs = performance.now() + SAVE_MS
    }
  }
}

/** Returns an empty list if the file is missing or corrupt. The sensor's database usually lists the devices too. */
function readNames(file: string, log: Logger): string[] {
  try {
    return Names.parse(JSON.parse(readFileSync(file, 'utf8')))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      log.warn(
        { file },
        "failed to read actuator device list; sending fail-safe commands only to the sensor's known devices",
      )
    return []
  }
}
