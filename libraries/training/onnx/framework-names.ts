/*
 * Recovers the framework's parameter names, so that `body.*` selects the same weights as in the framework. If an
 * exporter renamed a weight (`val_0`), its name is found from the metadata or from the layer that uses it.
 */
import { formatList } from '#util/text/shorten.ts'
import { isGeneratedName, parseLayerName } from './exporter-metadata.ts'
import { type Node, quote, RECURRENT } from '../graph/graph.ts'
import type { Model } from './read.ts'

export interface Use {
  /** Index in the model's nodes. */
  node: number
  input: number
}

interface NamedParameter {
  initializer: string
  /** The uses that belong to this parameter. Set only if several parameters share the initializer. */
  uses?: readonly Use[] | undefined
}

export class FrameworkNames {
  readonly #model: Model
  readonly #uses: ReadonlyMap<string, readonly Use[]>
  readonly #producers: ReadonlyMap<string, Node>
  /** Cache of resolved names, because every pattern is matched against every parameter. */
  readonly #cache = new Map<string, readonly string[]>()
  /** Parameter names that appear as operands of a framework operation. */
  readonly #operands: ReadonlySet<string>
  /** The recorded ties, by the initializer that stores them. */
  readonly #aliases: ReadonlyMap<string, readonly (readonly [string, string])[]>

  /** @param uses the uses of each initializer */
  constructor(model: Model, uses: ReadonlyMap<string, readonly Use[]>) {
    this.#model = model
    this.#operands = new Set([...model.metadata.operands.values()].flat())
    this.#producers = new Map(
      model.nodes.flatMap((node) => node.outputs.map((name) => [name, node] as const)),
    )
    this.#uses = uses
    this.#aliases = Map.groupBy(model.metadata.record?.tied ?? [], ([, stored]) => stored)
  }

  /** Returns several names if the exporter merged parameters. Falls back to the initializer's name. */
  getNames(parameter: NamedParameter): readonly string[] {
    const [use] = parameter.uses ?? []
    const key = `${use ? `${use.node} ${use.input}` : ''} ${parameter.initializer}`
    return this.#cache.getOrInsertComputed(key, () => this.#resolveNames(parameter))
  }

  #resolveNames({ initializer, uses }: NamedParameter): string[] {
    if (this.#model.metadata.record)
      return [initializer, ...(this.#aliases.get(initializer) ?? []).map(([alias]) => alias)]
    const all = uses ?? this.#uses.get(initializer) ?? []
    const names = all.flatMap((use) => this.#resolveUse(initializer, use, uses !== undefined))
    const isOwn = names.length === 0 || (!uses && !isGeneratedName(initializer))
    return [...new Set(isOwn ? [initializer, ...names] : names)]
  }

  /** Returns the framework's name for display, if it differs from the parameter's name. */
  getAlias(parameter: NamedParameter & { name: string }): { knownAs?: string } {
    const others = this.getNames(parameter).filter((name) => name !== parameter.name)
    return others.length === 0 ? {} : { knownAs: others.join(' and ') }
  }

  /** Returns the parameter's layer, or the parameter's own name if it belongs to no layer. */
  getLayer(parameter: NamedParameter): string {
    const [name = ''] = this.getNames(parameter)
    if (isPath(name)) return name.slice(0, name.lastIndexOf('.'))
    const [use] = parameter.uses ?? this.#uses.get(parameter.initializer) ?? []
    const node = this.#model.nodes[use?.node ?? -1]
    const layer = node && use && this.#findLayer(node, use.input)
    return layer === undefined || layer === '' ? name : layer
  }

  /** Lists the layers that use a parameter. A layer that is called repeatedly is listed once. */
  listLayers({ initializer, uses }: NamedParameter): string[] {
    const layers = (uses ?? this.#uses.get(initializer) ?? []).map(({ node, input }) => {
      const found = this.#model.nodes[node]
      const layer = found ? (this.#findLayer(found, input) ?? '') : ''
      return this.#model.metadata.keepsNames ? layer.replace(/_\d+$/, '') : layer
    })
    return [...new Set(layers)]
  }

  /** Whether the file unambiguously identifies the parameter behind every use. */
  isCertain({ initializer, uses }: NamedParameter): boolean {
    if (this.#model.metadata.record) return true
    const all = uses ?? this.#uses.get(initializer) ?? []
    return all.every((use) => this.findOwner(initializer, use) !== undefined)
  }

  /** Matches framework and generated names. An exact initializer name matches every parameter stored in it. */
  matches(pattern: string, parameter: NamedParameter): boolean {
    if (pattern === parameter.initializer) return true
    if (isGeneratedName(parameter.initializer) && matchesPattern(parameter.initializer, pattern)) return true
    return this.getNames(parameter).some((name) => matchesPattern(name, pattern))
  }

  /** Returns the parameter that a use refers to, or undefined if the file does not identify it with certainty. */
  findOwner(initializer: string, use: Use): string | undefined {
    const { operands, parameters, keepsNames } = this.#model.metadata
    const node = this.#model.nodes[use.node]
    const read = node?.inputs[use.input] ?? ''
    if (keepsNames) return isGeneratedName(read) ? undefined : read
    const taken = operands.get(node?.outputs[0] ?? '') ?? []
    const sources = [initializer, ...this.#findSources(initializer)]
    if (this.#uses.get(initializer)?.length === 1) return sources.find((name) => parameters.has(name))
    // A deduplicated initializer keeps the metadata of only one of the originals.
    return (
      taken.find((name) => sources.includes(name)) ??
      taken.find((name) => name.endsWith('bias') === sources.some((source) => source.endsWith('bias')))
    )
  }

  #resolveUse(initializer: string, use: Use, isShared: boolean): string[] {
    const node = this.#model.nodes[use.node]
    const read = node?.inputs[use.input] ?? ''
    const owner = this.findOwner(initializer, use)
    const joined = this.#findSources(initializer)
    if (owner !== undefined) {
      const both = joined.includes(owner) ? joined : [owner]
      return [...both, ...this.#findTiedName(owner, use)]
    }
    if (!node || (read !== initializer && isPath(read))) return [read]
    const layer = this.#findLayer(node, use.input)
    const isWithin = (name: string): boolean => layer === undefined || name.startsWith(qualifyName(layer, ''))
    const isComputed = isGeneratedName(initializer) || joined.length > 0
    // A shared initializer has the metadata of only one layer, so ignore names from other layers.
    const known = (isComputed ? joined : [initializer]).filter(
      (name) => !isShared || !isPath(name) || isWithin(name),
    )
    if (known.length > 0) return known
    return layer === undefined ? [initializer] : [qualifyName(layer, getParameterRole(node, use.input))]
  }

  /** A tied parameter has two names in PyTorch, but the dynamo exporter uses only one. Returns the other name. */
  #findTiedName(owner: string, { node }: Use): string[] {
    const { layers, parameters } = this.#model.metadata
    const layer = layers.get(this.#model.nodes[node]?.outputs[0] ?? '') ?? ''
    const other = qualifyName(layer, owner.slice(owner.lastIndexOf('.') + 1))
    return other !== owner && parameters.has(other) && !this.#operands.has(other) ? [other] : []
  }

  /** Lists the parameters that an initializer was folded from. Exporter constants have no layer prefix. */
  #findSources(initializer: string): string[] {
    const { foldedFrom, parameters } = this.#model.metadata
    const sources = foldedFrom.get(initializer) ?? []
    const known = sources.filter((name) => parameters.has(name))
    return known.length > 0 ? known : sources.filter(isPath)
  }

  /** Finds a node's layer. For a node with a generated name, infers the layer from a neighboring input or weight. */
  #findLayer(node: Node, input: number): string | undefined {
    const known = this.#model.metadata.layers.get(node.outputs[0] ?? '')
    if (known !== undefined) return known
    const others = node.inputs.filter((_, index) => index !== input)
    const weights = others.filter((name) => this.#model.initializers.has(name))
    const near = findFirstLayer(RECURRENT.has(node.op) ? others : weights)
    if (near !== undefined || node.op !== 'Add') return near
    const product = others.map((name) => this.#producers.get(name)).find((producer) => producer !== undefined)
    return findFirstLayer((product?.inputs ?? []).filter((name) => this.#model.initializers.has(name)))
  }
}

function findFirstLayer(names: readonly string[]): string | undefined {
  return names
    .map((name) =>
      isPath(name) && !isGeneratedName(name) ? name.slice(0, name.lastIndexOf('.')) : parseLayerName(name),
    )
    .find((layer) => layer !== undefined)
}

/** Whether the name is a dotted path such as `encoder.layer.0.bias`. */
function isPath(name: string): boolean {
  return /^[^./:]+(\.[^./:]+)+$/.test(name)
}

function qualifyName(layer: string, name: string): string {
  if (layer === '') return name
  return `${layer}${layer.includes('/') ? '/' : '.'}${name}`
}

function getParameterRole({ op }: Node, input: number): 'weight' | 'bias' {
  if (RECURRENT.has(op)) return input === 3 ? 'bias' : 'weight'
  return input > 1 || op === 'Add' || op === 'Sub' ? 'bias' : 'weight'
}

const MAX_LISTED_NAMES = 20

/** Formats a list of names, collapsing them into layer patterns if there are too many. */
export function summarizeNames(names: readonly string[]): string {
  const depths = Math.max(0, ...names.map((name) => name.split('.').length))
  for (let depth = depths; depth > 0; depth--) {
    const found = new Set(names.map((name) => truncateName(name, depth)))
    if (found.size <= MAX_LISTED_NAMES || depth === 1)
      return formatList([...found].map(quote), MAX_LISTED_NAMES, '…')
  }
  return 'no trainable parameters'
}

function truncateName(name: string, depth: number): string {
  const parts = name.split('.')
  return parts.length > depth ? `${parts.slice(0, depth).join('.')}.*` : name
}

/** `*` matches any characters. The pattern is user input, so use linear searches, not a regular expression. */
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
