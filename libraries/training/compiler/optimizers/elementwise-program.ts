/*
 * Compiles elementwise nodes into an ElementwiseProgram, reusing registers for intermediate results. A result is
 * written directly to its target vector if the old values are no longer needed, and otherwise copied there at the end.
 */
import { type ElementwiseProgram, type Operation, OPERATIONS } from '#kernels/elementwise.ts'

import type { Node } from '../../graph/graph.ts'

export interface Assembly {
  program: ElementwiseProgram
  /** Names of the program's scalar inputs, in order. */
  scalars: string[]
}

/**
 * @param nodes topologically sorted, single-output nodes that read vectors, scalars and earlier results
 * @param vectors names of the program's vectors, in order
 * @param targets maps a result to the vector that it overwrites
 */
export function assemble(
  nodes: readonly Node[],
  vectors: readonly string[],
  targets: ReadonlyMap<string, string>,
): Assembly {
  const results = new Set(nodes.map(({ outputs }) => outputs[0] ?? ''))
  const read = new Set(nodes.flatMap(({ inputs }) => inputs))
  const scalars = [...read].filter((name) => !results.has(name) && !vectors.includes(name))
  const slots = new Map([
    ...vectors.map((name, index) => [name, index] as const),
    ...scalars.map((name, index) => [name, -1 - index] as const),
  ])
  const lastUse = new Map(nodes.flatMap(({ inputs }, index) => inputs.map((name) => [name, index] as const)))
  const registers = new Registers(vectors.length)
  const code: number[] = []
  const finalCopies: number[] = []
  for (const [index, { op, inputs, outputs }] of nodes.entries()) {
    const [result = ''] = outputs
    const [left = NaN, right = left] = inputs.map((name) => slots.get(name) ?? NaN)
    for (const name of new Set(inputs)) {
      if (lastUse.get(name) === index && !targets.has(name)) registers.release(slots.get(name) ?? NaN)
    }
    const target = targets.get(result)
    const isOverwritten = target !== undefined && (lastUse.get(target) ?? -1) <= index
    const slot = isOverwritten ? (slots.get(target) ?? NaN) : registers.take()
    slots.set(result, slot)
    code.push(getOpcode(op), slot, left, right)
    if (target !== undefined && !isOverwritten)
      finalCopies.push(getOpcode('Copy'), slots.get(target) ?? NaN, slot, slot)
  }
  const program = {
    vectors: vectors.length,
    registers: registers.count,
    scalars: scalars.length,
    code: Int32Array.from([...code, ...finalCopies]),
  }
  return { program, scalars }
}

function getOpcode(op: string): number {
  const number = OPERATIONS.indexOf(op as Operation)
  if (number < 0) throw new Error(`unreachable: ${op} is not an elementwise operator`)
  return number
}

class Registers {
  count = 0
  private readonly first: number
  private readonly free: number[] = []

  constructor(first: number) {
    this.first = first
  }

  take(): number {
    return this.free.pop() ?? this.first + this.count++
  }

  /** No-op if the slot is a vector or a scalar. */
  release(slot: number): void {
    if (slot >= this.first) this.free.push(slot)
  }
}
