// Manages the worker processes that host simulated participants and agents, and collects their events.
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import type { WorkerCommand, WorkerConfig } from './worker.ts'
import type { NodeEvent } from './node-event.ts'

/** Ignores send errors, which occur after a worker has been stopped. */
const ignoreError = (): void => undefined

export class WorkerPool {
  readonly events: NodeEvent[] = []
  readonly #processes: ChildProcess[]

  constructor(count: number, place: WorkerConfig) {
    this.#processes = Array.from({ length: count }, () => {
      const child = fork(join(import.meta.dirname, './worker.ts'), { execArgv: [] })
      child.on('message', (event: NodeEvent) => this.events.push(event))
      child.send({ kind: 'place', place } satisfies WorkerCommand, ignoreError)
      return child
    })
  }

  /** Sends a command to the worker that hosts this node. */
  send(node: string, command: WorkerCommand): void {
    const sum = Buffer.from(node).reduce((total, byte) => total + byte)
    this.#processes[sum % this.#processes.length]?.send(command, ignoreError)
  }

  broadcast(command: WorkerCommand): void {
    for (const child of this.#processes) child.send(command, ignoreError)
  }

  /** Summarizes the errors reported since event index `from`, most frequent first. */
  summarizeErrors(from: number): string[] {
    const counts = new Map<string, number>()
    for (const { kind, detail } of this.events.slice(from))
      if (kind === 'error') counts.set(detail, (counts.get(detail) ?? 0) + 1)
    return [...counts].toSorted(([, a], [, b]) => b - a).map(([message, count]) => `${count} × ${message}`)
  }

  async stop(): Promise<void> {
    await Promise.all(
      this.#processes.map(async (child) => {
        if (child.exitCode !== null || child.signalCode !== null) return
        const exited = once(child, 'exit')
        child.kill('SIGKILL')
        await exited
      }),
    )
  }
}
