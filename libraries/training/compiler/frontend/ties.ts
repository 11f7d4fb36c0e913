/*
 * Separates parameters that share an initializer. Exporters deduplicate equal values, so layers that start as copies of
 * each other would otherwise stay tied forever. Parameters that the framework itself shares remain tied.
 */
import { isGeneratedName } from '../../onnx/exporter-metadata.ts'
import type { FrameworkNames, Use } from '../../onnx/framework-names.ts'
import type { Model } from '../../onnx/read.ts'
import type { Role } from './roles.ts'

/** A layer is identified by its first unshared parameter. Holds that parameter's name and its initializer. */
interface LayerMark {
  name: string
  initializer: string
}

/**
 * PyTorch's older exporter renames transposed matrices and deduplicates equal ones. Two layers are copies if they have
 * separate parameters with equal values. Matrices inside such layers must be separate too.
 */
class CopyCounter {
  readonly #indices = new Map<string, Map<string, number>>()

  getIndex(mark: LayerMark | undefined): number {
    if (!mark) return 0
    const numbers = this.#indices.getOrInsertComputed(mark.initializer, () => new Map<string, number>())
    return numbers.getOrInsert(mark.name, numbers.size)
  }
}

export class TieResolver {
  readonly #model: Model
  readonly #names: FrameworkNames
  readonly #ownValues = new Set<string>()
  readonly #marks = new Map<string, LayerMark>()

  /** `uses` lists where each initializer is used. It omits initializers that have a default fill value. */
  constructor(model: Model, names: FrameworkNames, uses: Iterable<readonly [string, readonly Use[]]>) {
    this.#model = model
    this.#names = names
    if (!model.metadata.keepsNames) return
    for (const [initializer, all] of uses) {
      this.#ownValues.add(initializer)
      for (const use of all) this.#mark({ name: this.#getInputName(use), initializer })
    }
  }

  #mark(mark: LayerMark): void {
    if (isGeneratedName(mark.name)) return
    for (const layer of enclosingLayers(mark.name)) if (!this.#marks.has(layer)) this.#marks.set(layer, mark)
  }

  /** Drops the uses that are formula constants. Exporters may merge a learned 0.5 with a constant 0.5. */
  filterParameterUses<Each extends Use>(initializer: string, uses: readonly Each[]): readonly Each[] {
    const known = uses.filter((use) => this.#names.findOwner(initializer, use) !== undefined)
    return known.length === 0 ? uses : known
  }

  /** Groups the uses by parameter. Returns undefined if the file does not distinguish them. */
  groupByParameter<Each extends Use & { role: Role }>(
    initializer: string,
    uses: readonly Each[],
  ): Each[][] | undefined {
    const { keepsNames } = this.#model.metadata
    const isOwn = this.#ownValues.has(initializer) || !keepsNames
    const copies = new CopyCounter()
    const groups = new Map<string, Each[]>()
    for (const use of uses) {
      const owner = this.#names.findOwner(initializer, use) ?? (isOwn ? undefined : this.#getInputName(use))
      if (owner === undefined && !keepsNames) return undefined
      const key = `${use.role} ${owner ?? copies.getIndex(this.#findMark(use))}`
      const group = groups.get(key)
      if (group) group.push(use)
      else groups.set(key, [use])
    }
    return [...groups.values()]
  }

  /** Gives each use its own parameter. Slices in one layer share theirs, as Q, K and V share an attention bias. */
  splitUses<Each extends Use>(uses: readonly Each[]): Each[][] {
    const isSlice = ({ node }: Use): boolean => this.#model.nodes[node]?.op === 'Slice'
    return [...Map.groupBy(uses, (use) => (isSlice(use) && this.#getLayer(use)) || use).values()]
  }

  /** Returns the mark of the innermost marked layer. Repeated calls of a layer have a numeric suffix. */
  #findMark(use: Use): LayerMark | undefined {
    const layer = this.#getLayer(use)
    const known = this.#marks.has(layer) ? layer : layer.replace(/_\d+$/, '')
    return enclosingLayers(`${known}.`)
      .map((around) => this.#marks.get(around))
      .find((mark) => mark !== undefined)
  }

  #getInputName({ node, input }: Use): string {
    return this.#model.nodes[node]?.inputs[input] ?? ''
  }

  #getLayer({ node }: Use): string {
    return this.#model.metadata.layers.get(this.#model.nodes[node]?.outputs[0] ?? '') ?? ''
  }
}

/** Limits the nesting depth searched, because names are untrusted input. */
const MAX_DEPTH = 16

/** Lists the enclosing layers, innermost first: `a.b` and `a` for `a.b.weight`. */
function enclosingLayers(name: string): string[] {
  const parts = name.split('.').slice(0, -1)
  return Array.from({ length: Math.min(parts.length, MAX_DEPTH) }, (_, index) =>
    parts.slice(0, parts.length - index).join('.'),
  )
}
