/* An operand's gradient is an Einsum of dy and the other operands. Broadcasting restores missing indices. */
import type { Shape } from '../../graph/builder.ts'
import { ModelError } from '../../errors.ts'
import { describeNode, type Node, quote, getString } from '../../graph/graph.ts'
import { emitAsIs, type Emitter, type Operator } from '../common/operator.ts'

const einsumOperator: Operator = {
  validate: (node) => {
    const { operands } = parse(node)
    const repeated = operands.find((labels) => new Set(labels).size !== labels.length)
    return repeated === undefined
      ? undefined
      : `its equation repeats an index in ${quote(repeated)}; the indices of an operand must be distinct`
  },
  emit: (node, emitter) => {
    emitAsIs(node, emitter)
    const { operands, output } = expandEllipsis(node, emitter)
    return (dy) =>
      node.inputs.map((_, index) => () => emitOperandGradient(index, { node, emitter, operands, output, dy }))
  },
}

interface Equation {
  operands: string[]
  output: string
}

/** Represents the ellipsis '...' as the single character '.'. */
function parse(node: Node): Equation {
  const text = getString(node, 'equation', '').replaceAll(/\s/g, '').replaceAll('...', '.')
  const [left = '', output] = text.split('->')
  const operands = left.split(',')
  return { operands, output: output ?? implicitOutput(operands) }
}

/** Indices are single letters. */
function splitLabels(labels: string): string[] {
  return Array.from(labels)
}

/** Without '->', the output consists of the indices that occur once, in alphabetical order. */
function implicitOutput(operands: readonly string[]): string {
  const all = splitLabels(operands.join(''))
  const once = all.filter((label) => label !== '.' && all.indexOf(label) === all.lastIndexOf(label))
  return (all.includes('.') ? '.' : '') + once.sort().join('')
}

const LETTERS = splitLabels('ABCDEFGHIJKLMNOPQRSTUVWXYZ')

/** Replaces each ellipsis with unused letters, aligned at the last axis. */
function expandEllipsis(node: Node, { shape }: Emitter): Equation {
  const { operands, output } = parse(node)
  const ranks = operands.map((labels, index) => {
    return labels.includes('.') ? shape(node.inputs[index] ?? '').length - labels.length + 1 : 0
  })
  const used = new Set(splitLabels(operands.join('') + output))
  const rank = Math.max(...ranks)
  const letters = LETTERS.filter((letter) => !used.has(letter)).slice(0, rank)
  const named = (labels: string, own: number): string =>
    labels.replace('.', letters.slice(rank - own).join(''))
  return {
    operands: operands.map((labels, index) => named(labels, ranks[index] ?? 0)),
    output: named(output, rank),
  }
}

interface Term extends Equation {
  node: Node
  emitter: Emitter
  dy: string
}

function emitOperandGradient(index: number, { node, emitter, operands, output, dy }: Term): string {
  const { builder, shape } = emitter
  const sizes = getIndexSizes(node, operands, emitter)
  const own = splitLabels(operands[index] ?? '')
  const others = operands.filter((_, other) => other !== index)
  const known = new Set(splitLabels(output + others.join('')))
  const reached = own.filter((label) => known.has(label)).join('')
  const equation = `${[output, ...others].join(',')}->${reached}`
  const values = [dy, ...node.inputs.filter((_, other) => other !== index)]
  const gradient = builder.add('Einsum', values, { equation: { kind: 'string', value: equation } })
  if (reached.length === own.length) return gradient
  const keptShape = own.map((label) => (known.has(label) ? (sizes.get(label) ?? 1) : 1))
  const whole = shape(node.inputs[index] ?? '')
  return builder.add('Expand', [builder.reshape(gradient, keptShape), builder.int64(whole)])
}

/** Returns the size of every index. Rejects operands that broadcast against each other. */
function getIndexSizes(node: Node, operands: readonly string[], { shape }: Emitter): Map<string, number> {
  const sizes = new Map<string, number>()
  for (const [index, labels] of operands.entries()) {
    const own: Shape = shape(node.inputs[index] ?? '')
    for (const [axis, label] of splitLabels(labels).entries()) {
      const size = own[axis] ?? 1
      const known = sizes.get(label) ?? size
      if (known !== size) {
        throw new ModelError(
          `${describeNode(node)}: its index ${label} has sizes ${known} and ${size}; expected one size`,
        )
      }
      sizes.set(label, size)
    }
  }
  return sizes
}

export const einsum: Record<string, Operator> = { Einsum: einsumOperator }
