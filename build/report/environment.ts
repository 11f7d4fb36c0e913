/* Describes the machine and software versions for a report's header. */
import { readFileSync } from 'node:fs'
import { availableParallelism, cpus, totalmem } from 'node:os'

const MANIFEST = new URL('../../package.json', import.meta.url)

export function describeMachine(): string {
  const processor = cpus()[0]?.model ?? 'unknown processor'
  return `${processor}, ${availableParallelism()} processors, ${Math.round(totalmem() / 2 ** 30)} GiB, shared with other work`
}

/** Returns the Node.js version and the versions that package.json pins for these packages. */
export function readVersions(packages: readonly string[]): Record<string, string> {
  const manifest = JSON.parse(readFileSync(MANIFEST, 'utf8')) as { dependencies: Record<string, string> }
  const pinned = packages.map((name) => [name, manifest.dependencies[name] ?? 'unknown'] as const)
  return { node: process.versions.node, ...Object.fromEntries(pinned) }
}
