// Applies the chart's memory limits to the hub and the operator through one cgroup each. As in a container, the kernel
// kills a process that exceeds its limit, and the hub can read its own limit.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { CHART } from '#charts/testing/helm.ts'
import { ensureNodeCgroup, limitMemory, removeCgroup } from '#e2e/cluster/netns/cgroups.ts'
import type { Part } from '#e2e/faults/idle/install.ts'

const UNITS: Readonly<Record<string, number>> = { Mi: 2 ** 20, Gi: 2 ** 30 }
/** Adds the shell's pid to the cgroup; the command inherits that pid through exec. */
const ENTER = 'echo $$ > "$0" && exec "$@"'

export class MemoryLimits {
  readonly #groups: string[] = []
  readonly #procsFiles = new Map<Part, string>()

  /** Rejects if this process is not allowed to create cgroups. */
  async set(part: Part, bytes: number): Promise<void> {
    const group = `tributary-fleet-${process.pid}-${this.#groups.length}`
    this.#groups.push(group)
    await ensureNodeCgroup(group)
    this.#procsFiles.set(part, await limitMemory(group, bytes))
  }

  /** Wraps the command so that it runs under the component's latest memory limit. */
  launched(part: Part, command: readonly string[]): readonly string[] {
    const procsFile = this.#procsFiles.get(part)
    return procsFile === undefined ? command : ['/bin/sh', '-c', ENTER, procsFile, ...command]
  }

  /** Call only after all limited processes have exited. */
  async remove(): Promise<void> {
    for (const group of this.#groups) await removeCgroup(group)
  }
}

/** The chart's default memory limit for the component, in bytes. */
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
