/* Helpers for the examples' `prepare` functions, which deterministically write per-node samples and a test set. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'

import type { Random } from '#training/random.ts'

export interface PrepareRequest {
  readonly nodes: readonly string[]
  readonly outDir: string
  /** Selects the test set. In the digits example, it also selects the split across nodes. */
  readonly seed: number
}

/** A CSV file, or a directory in which each file counts as a row. */
export interface PreparedFile {
  readonly path: string
  readonly rows: number
}

export interface PreparedData {
  /** By node name, in the order of the request. */
  readonly nodes: ReadonlyMap<string, PreparedFile>
  readonly test: PreparedFile
}

export type Prepare = (request: PrepareRequest) => PreparedData | Promise<PreparedData>

export const getUnit = ({ path }: PreparedFile): string => (path.endsWith('.csv') ? 'rows' : 'files')

/** Returns an example's directory. It is next to this file or, in a bundle, inside the `examples` directory. */
export function getExampleDir(name: string): string {
  const here = import.meta.dirname
  const below = join(import.meta.dirname, 'examples')
  return join(existsSync(below) ? below : here, name)
}

export const SAMPLES_FILE = 'samples.csv'

const MAX_BYTES = 64 * 1024 * 1024

export function readLines(path: string, header: 'with header' | 'no header'): string[] {
  const bytes = readFileSync(path)
  const text = path.endsWith('.gz') ? gunzipSync(bytes, { maxOutputLength: MAX_BYTES }) : bytes
  const lines = text.toString('utf8').trimEnd().split('\n')
  return header === 'with header' ? lines.slice(1) : lines
}

export function writePrepared(
  request: PrepareRequest,
  header: string,
  rows: {
    readonly test: readonly string[]
    readonly testHeader?: string
    readonly nodes: readonly (readonly string[])[]
  },
): PreparedData {
  const write = (path: string, lines: readonly string[], first = header): PreparedFile => {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, [first, ...lines, ''].join('\n'))
    return { path, rows: lines.length }
  }
  const nodes = request.nodes.map((node, index) => {
    const file = write(join(request.outDir, node, SAMPLES_FILE), rows.nodes[index] ?? [])
    return [node, file] as const
  })
  return { nodes: new Map(nodes), test: write(join(request.outDir, 'test.csv'), rows.test, rows.testHeader) }
}

export function toShuffled<T>(items: readonly T[], random: Random): T[] {
  const order = Uint32Array.from(items.keys())
  random.shuffle(order)
  return Array.from(order, (place) => items[place] as T)
}

export function checkNodes(nodes: readonly string[]): void {
  for (const [index, node] of nodes.entries()) {
    if (!/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(node)) {
      throw new RangeError(`node ${JSON.stringify(node)}: expected the name of a Kubernetes node`)
    }
    if (nodes.indexOf(node) !== index)
      throw new RangeError(`node ${node} is named twice; expected each name once`)
  }
}

/** Entry point for `node examples/<example>/prepare.ts <folder> <node>…`. */
export async function prepareFromCommandLine(prepare: Prepare): Promise<void> {
  const [outDir, ...nodes] = process.argv.slice(2)
  if (outDir === undefined || nodes.length === 0) {
    process.stderr.write(`usage: node examples/${getExampleName()}/prepare.ts <folder> <node> [<node> …]\n`)
    process.exitCode = 2
    return
  }
  const prepared = await prepare({ nodes, outDir, seed: 1 })
  for (const { path, rows } of [...prepared.nodes.values(), prepared.test]) {
    process.stdout.write(`${path}: ${rows} ${getUnit(prepared.test)}\n`)
  }
}

function getExampleName(): string {
  return basename(dirname(process.argv[1] ?? ''))
}
