// Starts and stops CPU profiling of operator and hub, and summarizes the hottest functions.
import { readFileSync, renameSync } from 'node:fs'
import type { Profiler } from 'node:inspector'
import { join } from 'node:path'
import { waitFor } from '#e2e/cluster/wait.ts'
import type { Install, Part } from '#e2e/faults/idle/install.ts'

const PARTS = ['operator', 'hub'] as const
const TOP_FUNCTIONS = 12

/** Wraps the command so that it preloads the profiler. */
export function withProfiler(dir: string, part: Part, command: readonly string[]): readonly string[] {
  const [node = '', ...rest] = command
  return [
    ...['/usr/bin/env', `FLEET_PROFILE=${profilePath(dir, part)}`],
    ...[node, '--import', join(import.meta.dirname, 'profiler.ts'), ...rest],
  ]
}

export class CpuProfiler {
  readonly #install: Install
  readonly #dir: string

  constructor(install: Install, dir: string) {
    this.#install = install
    this.#dir = dir
  }

  begin(): void {
    this.#toggleProfiling()
  }

  /** Stops profiling, saves the profiles under the step's name, and returns a readable summary. */
  async end(step: string): Promise<string> {
    this.#toggleProfiling()
    const texts = PARTS.map(async (part) => {
      const written = profilePath(this.#dir, part)
      const profile = await waitFor({ what: written, timeoutMs: 60_000 }, () =>
        Promise.resolve(JSON.parse(readFileSync(written, 'utf8')) as Profiler.Profile),
      )
      const file = join(this.#dir, `${step}-${part}.cpuprofile`)
      renameSync(written, file)
      return `${file}\n${listHotFunctions(profile).join('\n')}`
    })
    return (await Promise.all(texts)).join('\n')
  }

  #toggleProfiling(): void {
    for (const part of PARTS) process.kill(this.#install.pidOf(part), 'SIGUSR2')
  }
}

function profilePath(dir: string, part: Part): string {
  return join(dir, `${part}.cpuprofile`)
}

/** Lists the top functions by self time and by total time, excluding idle time. */
function listHotFunctions({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile): string[] {
  const own = new Map<number, number>()
  for (const [index, id] of samples.entries()) own.set(id, (own.get(id) ?? 0) + (timeDeltas[index] ?? 0))
  const byId = new Map(nodes.map((node) => [node.id, node]))
  const totals = new Map<string, { self: number; total: number }>()
  /** `ancestors` ensures that the total time of a recursive function is counted only once. */
  const visit = (node: Profiler.ProfileNode, ancestors: ReadonlySet<string>): number => {
    const name = formatFrame(node)
    const self = own.get(node.id) ?? 0
    const within = new Set(ancestors).add(name)
    const below = (node.children ?? []).map((id) => byId.get(id))
    const total = below.reduce((sum, child) => sum + (child ? visit(child, within) : 0), self)
    const known = totals.get(name) ?? { self: 0, total: 0 }
    totals.set(name, { self: known.self + self, total: known.total + (ancestors.has(name) ? 0 : total) })
    return total
  }
  const root = nodes[0]
  if (root) visit(root, new Set())
  const busy = [...totals].filter(([name]) => !/^\((root|idle|program)\)|inspector|profiler\.ts/.test(name))
  const ours = busy.filter(([name]) => / \/(?!node_modules)/.test(name))
  const lines = (by: 'self' | 'total'): string[] =>
    (by === 'self' ? busy : ours)
      .toSorted(([, a], [, b]) => b[by] - a[by])
      .slice(0, TOP_FUNCTIONS)
      .map(([name, times]) => `  ${(times[by] / 1e6).toFixed(2).padStart(6)} s  ${name}`)
  return ['self time:', ...lines('self'), 'total time of Tributary functions:', ...lines('total')]
}

function formatFrame({ callFrame: { functionName, url, lineNumber } }: Profiler.ProfileNode): string {
  const file = url.replace(/^file:\/\//, '').replace(join(import.meta.dirname, '../..'), '')
  return `${functionName || '(anonymous)'} ${file}${file === '' ? '' : `:${lineNumber + 1}`}`
}
