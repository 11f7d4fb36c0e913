/*
 * Rewrites convolutions to use the blocked channel layout (NCHWc) where that is faster. Data is reordered only if it is
 * not already blocked. A weight's innermost axes are its output and input channel blocks.
 */
import type { AttributeProto, GraphProto, NodeProto } from 'onnx-buf'

import type { Shape } from '../../graph/builder.ts'
import { int } from '../../graph/graph.ts'
import { writeAttributes } from '../../onnx/proto/graph-proto.ts'
import { elementCount } from '../../manifest.ts'
import { BLOCKED_DOMAIN, collectNames, GraphRewriter } from './rewriting.ts'

/** Rewrites the graph and its subgraphs in place. Returns false if no convolution qualifies. */
export function blockConvolutions(graph: GraphProto, layout: Layout): boolean {
  return rewrite(graph, layout, new Set(collectNames(graph)))
}

interface Layout {
  block: number
  /** Whether depthwise channels are padded to whole blocks. */
  padsChannels: boolean
}

/** ONNX Runtime reorders only multiples of this channel count. */
const CHANNEL_MULTIPLE = 4

function rewrite(graph: GraphProto, layout: Layout, taken: Set<string>): boolean {
  const convolutions = new BlockedConvolutions(new GraphRewriter(graph, taken), layout)
  let changed = false
  for (const node of graph.node) {
    for (const { g } of node.attribute) if (g && rewrite(g, layout, taken)) changed = true
    if (convolutions.visit(node)) changed = true
  }
  convolutions.rewriting.finish()
  return changed
}

/**
 * The blocked form of a convolution. All forms except `perChannel` block the weight's output channels.
 * - blocks: input channels are blocked too
 * - fewInputs: there are fewer input channels than one block, and they stay unblocked
 * - perChannel: depthwise, with one input and one output per channel
 */
type Form = 'blocks' | 'fewInputs' | 'perChannel'

interface ConvInfo {
  x: string
  w: string
  bias: readonly string[]
  y: string
  form: Form
  /** [outputs, inputs per group, height, width] */
  kernel: Shape
  attributes: readonly AttributeProto[]
}

class BlockedConvolutions {
  readonly rewriting: GraphRewriter
  private readonly block: number
  private readonly padsChannels: boolean
  private readonly reordered = new Map<string, string>()
  private readonly weights = new Map<string, string>()

  constructor(rewriting: GraphRewriter, { block, padsChannels }: Layout) {
    this.rewriting = rewriting
    this.block = block
    this.padsChannels = padsChannels
  }

  /** Emits the node or its blocked equivalent. Returns whether it was rewritten. */
  visit(node: NodeProto): boolean {
    const conv = this.describe(node)
    if (conv) this.convolution(conv)
    else this.rewriting.nodes.push(node)
    return conv !== undefined
  }

  private describe(node: NodeProto): ConvInfo | undefined {
    if (node.opType !== 'Conv' || node.domain !== '') return undefined
    const [x = '', w = '', ...bias] = node.input
    const kernel = this.rewriting.shape(w)
    if (kernel?.length !== 4) return undefined
    const group = Number(node.attribute.find(({ name }) => name === 'group')?.i ?? 1n)
    const form = chooseForm(kernel, group, { block: this.block, padsChannels: this.padsChannels })
    return form && { x, w, bias, y: node.output[0] ?? '', form, kernel, attributes: node.attribute }
  }

  private convolution(conv: ConvInfo): void {
    const { rewriting } = this
    const { x, w, bias, y, form, kernel, attributes } = this.padChannels(conv)
    const data = form === 'fewInputs' ? x : this.toBlocked(x)
    const inputs = [data, this.weight(w, form, kernel), ...bias]
    const result = rewriting.add({ op: 'Conv', domain: BLOCKED_DOMAIN, inputs, attributes })
    const channels = writeAttributes({ channels: int(conv.kernel[0] ?? 0) })
    rewriting.add({ op: 'ReorderOutput', domain: BLOCKED_DOMAIN, inputs: [result], attributes: channels }, y)
  }

  /** Pads a depthwise convolution's weight and bias to whole blocks. ReorderInput pads the data. */
  private padChannels(conv: ConvInfo): ConvInfo {
    const { rewriting, block } = this
    const [channels = 0, ...others] = conv.kernel
    const added = (block - (channels % block)) % block
    if (added === 0) return conv
    const group = writeAttributes({ group: int(channels + added) })
    return {
      ...conv,
      w: rewriting.padFirstAxis(conv.w, added),
      bias: conv.bias.filter((name) => name !== '').map((name) => rewriting.padFirstAxis(name, added)),
      kernel: [channels + added, ...others],
      attributes: [...conv.attributes.filter(({ name }) => name !== 'group'), ...group],
    }
  }

  /** Reorders [batch, channels, height, width] so that channel blocks are innermost. */
  private toBlocked(value: string): string {
    const known = this.reordered.get(value)
    if (known !== undefined) return known
    const result = this.reshapeBlocked(value) ?? this.reorder(value)
    this.reordered.set(value, result)
    return result
  }

  private reorder(value: string): string {
    return this.rewriting.add({ op: 'ReorderInput', domain: BLOCKED_DOMAIN, inputs: [value] })
  }

  /** A Reshape that merges the batch and channel axes preserves blocking, so reorder the Reshape's input instead. */
  private reshapeBlocked(value: string): string | undefined {
    const { rewriting, block } = this
    const source = rewriting.source(value)
    const from = rewriting.shape(source ?? '')
    const to = rewriting.shape(value)
    if (source === undefined || from?.length !== 4 || to?.length !== 4) return undefined
    const [batch = 1, channels = 1, ...positions] = from
    const merged = to[0] === 1 ? to[1] === batch * channels : to[1] === 1 && to[0] === batch * channels
    if (!merged || channels % block !== 0 || to.slice(2).join() !== positions.join()) return undefined
    return rewriting.reshape(this.toBlocked(source), to)
  }

  private weight(w: string, form: Form, kernel: Shape): string {
    const known = this.weights.get(w)
    if (known !== undefined) return known
    const reshaped = form === 'perChannel' ? this.reshapeBlocked(w) : undefined
    const result = reshaped ?? this.reorderWeight(w, form, kernel)
    this.weights.set(w, result)
    return result
  }

  private reorderWeight(w: string, form: Form, kernel: Shape): string {
    const { rewriting, block } = this
    const [outputs = 1, inputs = 1, height = 1, width = 1] = kernel
    const byOutput = rewriting.reshape(w, [outputs / block, block, inputs * height * width])
    const moved = rewriting.transpose(byOutput, [0, 2, 1])
    if (form !== 'blocks') return rewriting.reshape(moved, kernel)
    // ONNX Runtime moves one axis at a time several times faster than two at once.
    const byInput = rewriting.reshape(moved, [(outputs * inputs) / block ** 2, block, height * width, block])
    return rewriting.reshape(rewriting.transpose(byInput, [0, 2, 1, 3]), kernel)
  }
}

function chooseForm(kernel: Shape, group: number, { block, padsChannels }: Layout): Form | undefined {
  const [outputs = 0, inputs = 0] = kernel
  // A 1×1 kernel is a matrix product, which is just as fast without reordering.
  if (elementCount(kernel.slice(2)) === 1) return undefined
  const multiple = padsChannels && group > 1 ? CHANNEL_MULTIPLE : block
  if (outputs % multiple !== 0) return undefined
  if (group > 1) return inputs === 1 && outputs === group ? 'perChannel' : undefined
  return chooseDenseForm(inputs, block)
}

function chooseDenseForm(inputs: number, block: number): Form | undefined {
  if (inputs % block === 0) return 'blocks'
  return inputs < block ? 'fewInputs' : undefined
}
