// Runs an edge controller as a child process that a test can kill and restart with the same directory and port.
import { setTimeout as sleep } from 'node:timers/promises'

import { KillableProcess } from '#federation/coordinator/testing/killable-process.ts'

import type { ControllerProcessSettings } from './controller-process.ts'

const SERVING = 'edge controller is serving'
/** Starting is retried, because an outgoing connection may briefly use the port as its ephemeral port. */
const MAX_STARTS = 10
const RETRY_DELAY_MS = 300

export class KillableController extends KillableProcess {
  readonly settings: ControllerProcessSettings

  constructor(settings: ControllerProcessSettings, preloads: readonly URL[] = []) {
    super({ entry: new URL('./controller-process.ts', import.meta.url), preloads })
    this.settings = settings
  }

  /** Resolves once the controller is serving, or once it has been replaced and has exited cleanly. */
  async start(): Promise<void> {
    for (let starts = 1; ; starts++) {
      try {
        await this.launch(this.settings, (line) => (line.includes(SERVING) ? true : undefined))
        return
      } catch (error) {
        if (this.exitCode === 0) return
        if (starts >= MAX_STARTS) throw error
        await sleep(RETRY_DELAY_MS)
      }
    }
  }
}
