/*
 * Simulates ONNX Runtime's buffer reuse. A view shares its source's buffer. A result may overwrite a single-use operand
 * or reuse a dead buffer of the same shape. A buffer is live from its first use to its last use.
 */
import { type Node, getValuesRead } from '../../graph/graph.ts'
import type { Shapes } from '../../onnx/shape-inference.ts'
import { elementCount } from '../../manifest.ts'

/** Operators that return a view of their first input without copying. */
const VIEWS: ReadonlySet<string> = new Set(['Reshape', 'Squeeze', 'Unsqueeze', 'Flatten', 'Identity'])
/** Operators that can overwrite an operand that has no other consumer. */
const IN_PLACE: ReadonlySet<string> = new Set(
  (
    'Abs Add Cast Ceil Clip Div Elu Exp Floor HardSigmoid LeakyRelu Log Mul Neg Reciprocal Relu Selu Sigmoid Softplus ' +
    'Sqrt Sub Sum Tanh'
  ).split(' '),
)

/** Maps each value that reuses a buffer to the buffer's owner. The values in `outside` belong to the caller. */
export function planBufferReuse(
  order: readonly Node[],
  shapes: Shapes,
  outside: ReadonlySet<string>,
): ReadonlyMap<string, string> {
  const planner = new Planner(order, shapes, outside)
  for (const node of order) planner.visit(node)
  return planner.owners
}

export function getValueBytes(name: string, shapes: Shapes): number {
  const value = shapes.get(name)
  return value ? elementCount(value.shape) * elementBytes(value.type) : 0
}

class Planner {
  readonly owners = new Map<string, string>()
  private readonly shapes: Shapes
  private readonly outside: ReadonlySet<string>
  private readonly views = new Map<string, string>()
  /** Total and remaining reads of each value, including reads through views. */
  private readonly uses = new Map<string, number>()
  private readonly remaining = new Map<string, number>()
  /** Dead values whose buffers can be reused, most recent first. */
  private readonly unused: string[] = []

  constructor(order: readonly Node[], shapes: Shapes, outside: ReadonlySet<string>) {
    this.shapes = shapes
    this.outside = outside
    for (const node of order) {
      const [source = ''] = node.inputs
      if (VIEWS.has(node.op) || node.isFused) this.views.set(node.outputs[0] ?? '', this.resolveView(source))
      for (const name of getValuesRead(node)) {
        this.uses.set(this.resolveView(name), (this.uses.get(this.resolveView(name)) ?? 0) + 1)
      }
    }
  }

  visit(node: Node): void {
    for (const name of node.outputs) if (name !== '' && !this.outside.has(name)) this.assignBuffer(name, node)
    const outputOwners = new Set(node.outputs.map((name) => this.getOwner(name)))
    for (const read of getValuesRead(node)) {
      const name = this.resolveView(read)
      const left = (this.remaining.get(name) ?? Infinity) - 1
      this.remaining.set(name, left)
      if (left === 0 && !outputOwners.has(this.getOwner(name))) this.release(name)
    }
    for (const name of node.outputs) if (this.remaining.get(name) === 0) this.release(name)
  }

  private assignBuffer(name: string, node: Node): void {
    const view = this.views.get(name)
    if (view === undefined) this.remaining.set(name, this.uses.get(name) ?? 0)
    const other = view ?? this.findInPlaceOperand(name, node) ?? this.takeUnused(name)
    if (other !== undefined) this.owners.set(name, this.getOwner(other))
  }

  private findInPlaceOperand(output: string, { op, inputs }: Node): string | undefined {
    if (!IN_PLACE.has(op)) return undefined
    const operands = inputs.slice(0, 2).map((name) => this.resolveView(name))
    return operands.find(
      (name) => this.remaining.has(name) && this.uses.get(name) === 1 && this.sameSize(name, output),
    )
  }

  private takeUnused(name: string): string | undefined {
    const at = this.unused.findIndex((each) => this.sameSize(each, name))
    return at < 0 ? undefined : this.unused.splice(at, 1)[0]
  }

  private release(name: string): void {
    if (name !== '' && !this.outside.has(name)) this.unused.unshift(name)
  }

  private sameSize(a: string, b: string): boolean {
    const one = this.shapes.get(a)
    const other = this.shapes.get(b)
    if (!one || !other || elementBytes(one.type) !== elementBytes(other.type)) return false
    return one.shape.join() === other.shape.join()
  }

  private resolveView(name: string): string {
    return this.views.get(name) ?? name
  }

  private getOwner(name: string): string {
    return this.owners.get(name) ?? name
  }
}

const ELEMENT_BYTES: Readonly<Record<string, number>> = {
  float64: 8,
  int64: 8,
  int16: 2,
  uint16: 2,
  int8: 1,
  uint8: 1,
  bool: 1,
}

function elementBytes(type: string): number {
  return ELEMENT_BYTES[type] ?? 4
}
