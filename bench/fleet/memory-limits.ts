// Hub and operator may take what the chart gives their pods. Each has a control group of its own, and the kernel ends
// whoever takes more. The hub finds its limit there as in a container.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { CHART } from '#charts/testing/helm.ts'
import { ensureNodeCgroup, limitMemory, removeCgroup } from '#e2e/cluster/netns/cgroups.ts'
import type { Part } from '#e2e/faults/idle/install.ts'

const UNITS: Readonly<Record<string, number>> = { Mi: 2 ** 20, Gi: 2 ** 30 }
/** Writes the shell's own pid, which the command then has. */
const ENTER = 'echo $$ > "$0" && exec "$@"'

export class MemoryLimits {
  readonly #groups: string[] = []
  readonly #entrances = new Map<Part, string>()

  /** Rejects where this process may not make control groups. */
  async set(part: Part, bytes: number): Promise<void> {
    const group = `tributary-fleet-${process.pid}-${this.#groups.length}`
    this.#groups.push(group)
    await ensureNodeCgroup(group)
    this.#entrances.set(part, await limitMemory(group, bytes))
  }

  /** The same command, below the limit that was set last. */
  launched(part: Part, command: readonly string[]): readonly string[] {
    const entrance = this.#entrances.get(part)
    return entrance === undefined ? command : ['/bin/sh', '-c', ENTER, entrance, ...command]
  }

  /** When none of the processes is left. */
  async remove(): Promise<void> {
    for (const group of this.#groups) await removeCgroup(group)
  }
}

/** Bytes that the chart gives the part's pod unless told otherwise. */
export function chartLimit(part: Part): number {
  const values = parse(readFileSync(join(CHART, 'values.yaml'), 'utf8')) as Record<
    Part,
    { resources: { limits: { memory: string } } }
  >
  const { memory } = values[part].resources.limits
  const [, count, unit = ''] = /^(\d+)(Mi|Gi)$/.exec(memory) ?? []
  const bytes = Number(count) * (UNITS[unit] ?? NaN)
  if (!Number.isFinite(bytes)) throw new Error(`memory limit ${memory} of the ${part}: expected Mi or Gi`)
  return bytes
}
