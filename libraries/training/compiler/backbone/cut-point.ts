/*
 * Chooses where the backbone ends. A cut saves the arithmetic before it, and costs the values that cross it, so
 * normalization alone is no backbone, and neither is a cheap layer that multiplies the size of the image.
 */
import { NARROW_RANGES, type Node } from '../../graph/graph.ts'
import { countMultiplyAdds } from '../../graph/multiply-adds.ts'
import { elementCount } from '../../manifest.ts'
import type { Discovered } from '../frontend/discover.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { listResults } from './prefix.ts'
import { listSampleInputs } from '../frontend/flattened-input.ts'

/** Two batch sizes reveal which axes depend on the batch. A batch of 1 would not: Squeeze may remove its axis. */
export const PROBED_ROWS = [2, 3] as const
/** The whole model, discovered at each of PROBED_ROWS. */
export type Probes = readonly [Discovered, Discovered]

/** Reading one float32 from the cache takes about as long as this many multiply-adds. */
const MULTIPLY_ADDS_PER_VALUE = 128

export interface Cut {
  /** The values that the backbone passes to the head. Each has the batch as its first axis. */
  readonly features: readonly string[]
  /** All values that the backbone has: its inputs and the outputs of its nodes. */
  readonly values: ReadonlySet<string>
  readonly multiplyAddsPerSample: number
}

/** Returns undefined if no part of `prefix` is worth caching. */
export function chooseCut(whole: PreparedModel, prefix: readonly Node[], probes: Probes): Cut | undefined {
  const frontier = new Frontier(whole, probes)
  const sampleSize = frontier.size
  let best = { gain: 0, nodes: 0, work: 0 }
  let work = 0
  for (const [index, node] of prefix.entries()) {
    frontier.pass(node)
    work += countMultiplyAdds(node, probes[0].shapes) / PROBED_ROWS[0]
    const gain = work + MULTIPLY_ADDS_PER_VALUE * (sampleSize - frontier.size)
    if (frontier.canCut && gain > 0 && gain >= best.gain) best = { gain, nodes: index + 1, work }
  }
  if (best.nodes === 0) return undefined
  const chosen = new Frontier(whole, probes)
  const nodes = prefix.slice(0, best.nodes)
  for (const node of nodes) chosen.pass(node)
  const inputs = listSampleInputs(whole).map(({ name }) => name)
  const values = new Set([...inputs, ...nodes.flatMap(({ outputs }) => outputs)])
  values.delete('')
  return { features: [...chosen.values], values, multiplyAddsPerSample: best.work }
}

/** The values that have been computed and are still needed, as nodes move into the backbone one by one. */
class Frontier {
  readonly values = new Set<string>()
  /** Number of elements per sample. */
  size = 0
  readonly #probes: Probes
  readonly #readers = new Map<string, number>()
  readonly #unfit = new Set<string>()

  constructor(whole: PreparedModel, probes: Probes) {
    this.#probes = probes
    for (const name of [...whole.nodes.flatMap(({ inputs }) => inputs), ...listResults(whole)])
      this.#readers.set(name, (this.#readers.get(name) ?? 0) + 1)
    for (const { name } of listSampleInputs(whole)) this.#add(name)
  }

  get canCut(): boolean {
    return this.values.size > 0 && this.#unfit.size === 0
  }

  pass({ inputs, outputs }: Node): void {
    for (const name of inputs) {
      const readers = (this.#readers.get(name) ?? 0) - 1
      this.#readers.set(name, readers)
      if (readers > 0 || !this.values.delete(name)) continue
      this.#unfit.delete(name)
      this.size -= this.#countElements(name)
    }
    for (const name of outputs) this.#add(name)
  }

  #add(name: string): void {
    if (name === '' || !this.#readers.has(name)) return
    this.values.add(name)
    this.size += this.#countElements(name)
    if (!canBeFeature(name, this.#probes)) this.#unfit.add(name)
  }

  /** Rounded, so that adding and subtracting sizes is exact. */
  #countElements(name: string): number {
    return Math.ceil(elementCount(this.#probes[0].shapes.get(name) ?? []) / PROBED_ROWS[0])
  }
}

/** A feature has one row per sample, and float32 represents its values exactly. */
function canBeFeature(name: string, probes: Probes): boolean {
  const type = probes[0].types.get(name)
  if (type === undefined || (type !== 'float32' && !NARROW_RANGES[type])) return false
  const shapes = probes.map((probe) => probe.shapes.get(name) ?? [])
  const sampleShapes = new Set(shapes.map((shape) => shape.slice(1).join()))
  return sampleShapes.size === 1 && shapes.every(([rows], index) => rows === PROBED_ROWS[index])
}
