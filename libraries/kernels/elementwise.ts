// Interpreter for fused elementwise programs. It makes one pass over memory: all instructions run on one block while it
// is in the L1 cache. Each instruction rounds to float32, so every implementation is bit-identical to the others and to
// ONNX Runtime's operators.

/** Supported operations. The array index is the opcode. */
export const OPERATIONS = ['Add', 'Sub', 'Mul', 'Div', 'Sqrt', 'Relu', 'Sign', 'Copy'] as const
export type Operation = (typeof OPERATIONS)[number]

/** Words per instruction: opcode, result, left operand, right operand. */
export const INSTRUCTION_WORDS = 4
/** Number of elements processed per block. */
const BLOCK = 2048

export interface ElementwiseProgram {
  /** Number of equal-length vectors that the program reads and updates. */
  readonly vectors: number
  /** Number of intermediate results that are live at the same time. */
  readonly registers: number
  readonly scalars: number
  /** Operands number the vectors first, then the registers. Scalar i is -1 - i. A unary op repeats its operand. */
  readonly code: Int32Array
}

/** TypeScript implementation of `Kernels.runElementwise`. */
export function runElementwise(
  program: ElementwiseProgram,
  scalars: Float32Array,
  vectors: readonly Float32Array[],
): void {
  const { code, registers } = program
  const length = vectors[0]?.length ?? 0
  const scratch = Array.from({ length: registers }, () => new Float32Array(BLOCK))
  const constants = Array.from(scalars, (scalar) => new Float32Array(BLOCK).fill(scalar))
  for (let start = 0; start < length; start += BLOCK) {
    const end = Math.min(start + BLOCK, length)
    const slots = [...vectors.map((vector) => vector.subarray(start, end)), ...scratch]
    const slot = (index: number): Float32Array =>
      (index < 0 ? constants[-1 - index] : slots[index]) as Float32Array
    for (let at = 0; at < code.length; at += INSTRUCTION_WORDS) {
      const number = (index: number): number => code[at + index] as number
      const operands = { left: slot(number(2)), right: slot(number(3)), count: end - start }
      apply(OPERATIONS[number(0)] as Operation, slot(number(1)), operands)
    }
  }
}

interface Operands {
  readonly left: Float32Array
  readonly right: Float32Array
  readonly count: number
}

/* eslint-disable @typescript-eslint/no-non-null-assertion -- indices are in range; checks would double the cost */
function apply(operation: Operation, into: Float32Array, { left, right, count }: Operands): void {
  switch (operation) {
    case 'Add':
      for (let i = 0; i < count; i++) into[i] = left[i]! + right[i]!
      break
    case 'Sub':
      for (let i = 0; i < count; i++) into[i] = left[i]! - right[i]!
      break
    case 'Mul':
      for (let i = 0; i < count; i++) into[i] = left[i]! * right[i]!
      break
    case 'Div':
      for (let i = 0; i < count; i++) into[i] = left[i]! / right[i]!
      break
    default:
      applyUnary(operation, into, { left, right, count })
  }
}

function applyUnary(
  operation: Exclude<Operation, 'Add' | 'Sub' | 'Mul' | 'Div'>,
  into: Float32Array,
  { left, count }: Operands,
): void {
  switch (operation) {
    case 'Sqrt':
      for (let i = 0; i < count; i++) into[i] = Math.sqrt(left[i]!)
      break
    case 'Relu':
      for (let i = 0; i < count; i++) into[i] = left[i]! > 0 ? left[i]! : 0
      break
    case 'Sign':
      for (let i = 0; i < count; i++) into[i] = Number(left[i]! > 0) - Number(left[i]! < 0)
      break
    case 'Copy':
      for (let i = 0; i < count; i++) into[i] = left[i]!
      break
  }
}
/* eslint-enable @typescript-eslint/no-non-null-assertion -- end of the hot loops */
