/*
 * Recovers the framework's parameter names, so that a pattern such as `body.*` matches the same parameters as in the
 * framework. Exporters keep most names but rename a transposed matrix to `val_0` or `onnx::MatMul_17`. Such names are
 * derived from the exporter metadata or from the layer of the consuming node.
 */
import { isMadeUp, layerIn } from './exporter-notes.ts'
import { type Node, quoted, RECURRENT } from './graph.ts'
import type { Model } from './model.ts'

export interface Use {
  /** Index in the model's nodes. */
  node: number
  input: number
}

interface NamedParameter {
  /** The initializer that stores the parameter. */
  initializer: string
  /** Set if several parameters share the initializer: the uses that belong to this parameter. */
  uses?: readonly Use[] | undefined
}

export class FrameworkNames {
  readonly #model: Model
  readonly #uses: ReadonlyMap<string, readonly Use[]>
  readonly #makers: ReadonlyMap<string, Node>
  /** Cache of resolved names, because every pattern is matched against every parameter. */
  readonly #known = new Map<string, readonly string[]>()
  /** Parameter names that appear as operands of a framework operation. */
  readonly #operands: ReadonlySet<string>

  /** @param uses the uses of each initializer */
  constructor(model: Model, uses: ReadonlyMap<string, readonly Use[]>) {
    this.#model = model
    this.#operands = new Set([...model.notes.operands.values()].flat())
    this.#makers = new Map(model.nodes.flatMap((node) => node.outputs.map((name) => [name, node] as const)))
    this.#uses = uses
  }

  /** Returns several names if the exporter merged parameters. Falls back to the initializer's name. */
  of(parameter: NamedParameter): readonly string[] {
    const [use] = parameter.uses ?? []
    const key = `${use ? `${use.node} ${use.input}` : ''} ${parameter.initializer}`
    const known = this.#known.get(key) ?? this.#namesOf(parameter)
    this.#known.set(key, known)
    return known
  }

  #namesOf({ initializer, uses }: NamedParameter): string[] {
    const all = uses ?? this.#uses.get(initializer) ?? []
    const names = all.flatMap((use) => this.#at(initializer, use, uses !== undefined))
    const isOwn = names.length === 0 || (!uses && !isMadeUp(initializer))
    return [...new Set(isOwn ? [initializer, ...names] : names)]
  }

  /** Returns the framework's name for display, if it differs from the parameter's name. */
  besides(parameter: NamedParameter & { name: string }): { knownAs?: string } {
    const others = this.of(parameter).filter((name) => name !== parameter.name)
    return others.length === 0 ? {} : { knownAs: others.join(' and ') }
  }

  /** Returns the parameter's layer, or the parameter's own name if it belongs to no layer. */
  layerOf(parameter: NamedParameter): string {
    const [name = ''] = this.of(parameter)
    if (isPath(name)) return name.slice(0, name.lastIndexOf('.'))
    const [use] = parameter.uses ?? this.#uses.get(parameter.initializer) ?? []
    const node = this.#model.nodes[use?.node ?? -1]
    const layer = node && use && this.#layerAt(node, use.input)
    return layer === undefined || layer === '' ? name : layer
  }

  /** Lists the layers that use a parameter. A layer that is called repeatedly is listed once. */
  layersAround({ initializer, uses }: NamedParameter): string[] {
    const layers = (uses ?? this.#uses.get(initializer) ?? []).map(({ node, input }) => {
      const found = this.#model.nodes[node]
      const layer = found ? (this.#layerAt(found, input) ?? '') : ''
      return this.#model.notes.keepsNames ? layer.replace(/_\d+$/, '') : layer
    })
    return [...new Set(layers)]
  }

  /** Whether the file identifies the owning parameter of every use with certainty. */
  isCertain({ initializer, uses }: NamedParameter): boolean {
    const all = uses ?? this.#uses.get(initializer) ?? []
    return all.every((use) => this.ownerAt(initializer, use) !== undefined)
  }

  /**
   * Matches framework names and generated initializer names. A pattern equal to an initializer's name matches every
   * parameter stored in that initializer.
   */
  matches(pattern: string, parameter: NamedParameter): boolean {
    if (pattern === parameter.initializer) return true
    if (isMadeUp(parameter.initializer) && matchesPattern(parameter.initializer, pattern)) return true
    return this.of(parameter).some((name) => matchesPattern(name, pattern))
  }

  /** Returns the parameter that a use refers to, or undefined if the file does not identify it with certainty. */
  ownerAt(initializer: string, use: Use): string | undefined {
    const { operands, parameters, keepsNames } = this.#model.notes
    const node = this.#model.nodes[use.node]
    const read = node?.inputs[use.input] ?? ''
    if (keepsNames) return isMadeUp(read) ? undefined : read
    const taken = operands.get(node?.outputs[0] ?? '') ?? []
    const sources = [initializer, ...this.#sourcesOf(initializer)]
    if (this.#uses.get(initializer)?.length === 1) return sources.find((name) => parameters.has(name))
    // A deduplicated initializer keeps the metadata of only one of the originals.
    return (
      taken.find((name) => sources.includes(name)) ??
      taken.find((name) => name.endsWith('bias') === sources.some((source) => source.endsWith('bias')))
    )
  }

  #at(initializer: string, use: Use, isShared: boolean): string[] {
    const node = this.#model.nodes[use.node]
    const read = node?.inputs[use.input] ?? ''
    const owner = this.ownerAt(initializer, use)
    const joined = this.#sourcesOf(initializer)
    if (owner !== undefined) {
      const both = joined.includes(owner) ? joined : [owner]
      return [...both, ...this.#otherNameOf(owner, use)]
    }
    if (!node || (read !== initializer && isPath(read))) return [read]
    const layer = this.#layerAt(node, use.input)
    const isWithin = (name: string): boolean => layer === undefined || name.startsWith(within(layer, ''))
    const isComputed = isMadeUp(initializer) || joined.length > 0
    // A shared initializer has the metadata of only one layer, so ignore names from other layers.
    const known = (isComputed ? joined : [initializer]).filter(
      (name) => !isShared || !isPath(name) || isWithin(name),
    )
    if (known.length > 0) return known
    return layer === undefined ? [initializer] : [within(layer, partOf(node, use.input))]
  }

  /** A tied parameter has two names in PyTorch, but the dynamo exporter uses only one. Returns the other name. */
  #otherNameOf(owner: string, { node }: Use): string[] {
    const { layers, parameters } = this.#model.notes
    const layer = layers.get(this.#model.nodes[node]?.outputs[0] ?? '') ?? ''
    const other = within(layer, owner.slice(owner.lastIndexOf('.') + 1))
    return other !== owner && parameters.has(other) && !this.#operands.has(other) ? [other] : []
  }

  /** Lists the parameters that an initializer was folded from. Exporter constants have no layer prefix. */
  #sourcesOf(initializer: string): string[] {
    const { madeOf, parameters } = this.#model.notes
    const sources = madeOf.get(initializer) ?? []
    const known = sources.filter((name) => parameters.has(name))
    return known.length > 0 ? known : sources.filter(isPath)
  }

  /**
   * Finds a node's layer. If the converter generated the node's name, the layer comes from another input of the node
   * or, for a bias Add, from the weight of the preceding product.
   */
  #layerAt(node: Node, input: number): string | undefined {
    const known = this.#model.notes.layers.get(node.outputs[0] ?? '')
    if (known !== undefined) return known
    const others = node.inputs.filter((_, index) => index !== input)
    const weights = others.filter((name) => this.#model.initializers.has(name))
    const near = layerAmong(RECURRENT.has(node.op) ? others : weights)
    if (near !== undefined || node.op !== 'Add') return near
    const product = others.map((name) => this.#makers.get(name)).find((maker) => maker !== undefined)
    return layerAmong((product?.inputs ?? []).filter((name) => this.#model.initializers.has(name)))
  }
}

function layerAmong(names: readonly string[]): string | undefined {
  return names
    .map((name) => (isPath(name) && !isMadeUp(name) ? name.slice(0, name.lastIndexOf('.')) : layerIn(name)))
    .find((layer) => layer !== undefined)
}

/** Whether the name is a dotted path such as `encoder.layer.0.bias`. */
function isPath(name: string): boolean {
  return /^[^./:]+(\.[^./:]+)+$/.test(name)
}

function within(layer: string, name: string): string {
  if (layer === '') return name
  return `${layer}${layer.includes('/') ? '/' : '.'}${name}`
}

function partOf({ op }: Node, input: number): 'weight' | 'bias' {
  if (RECURRENT.has(op)) return input === 3 ? 'bias' : 'weight'
  return input > 1 || op === 'Add' || op === 'Sub' ? 'bias' : 'weight'
}

const LISTED = 20

/** Formats a list of names, collapsing them into layer patterns if there are too many. */
export function briefly(names: readonly string[]): string {
  const depths = Math.max(0, ...names.map((name) => name.split('.').length))
  for (let depth = depths; depth > 0; depth--) {
    const found = new Set(names.map((name) => upTo(name, depth)))
    if (found.size <= LISTED || depth === 1) {
      return [...found].slice(0, LISTED).map(quoted).join(', ') + (found.size > LISTED ? ', …' : '')
    }
  }
  return 'no trainable parameters'
}

function upTo(name: string, depth: number): string {
  const parts = name.split('.')
  return parts.length > depth ? `${parts.slice(0, depth).join('.')}.*` : name
}

/** `*` matches any characters. Avoids building a regular expression from user input; each piece takes linear time. */
export function matchesPattern(name: string, pattern: string): boolean {
  const pieces = pattern.split('*')
  const [first = '', ...rest] = pieces
  if (rest.length === 0) return name === pattern
  const last = rest.pop() ?? ''
  if (!name.startsWith(first)) return false
  let position = first.length
  for (const piece of rest) {
    const found = name.indexOf(piece, position)
    if (found < 0) return false
    position = found + piece.length
  }
  return name.length - last.length >= position && name.endsWith(last)
}
