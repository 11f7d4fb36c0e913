import type { GraphBuilder } from '../../graph/builder.ts'
import { ints } from '../../graph/graph.ts'

/** Transposes each matrix of a rank-3 value. Only a MatMul may read the result. */
export function swapForMatMul(builder: GraphBuilder, matrices: string): string {
  const name = builder.fresh('Transpose')
  const attributes = { perm: ints([0, 2, 1]) }
  builder.append({ op: 'Transpose', name, inputs: [matrices], outputs: [name], attributes, isFused: true })
  return name
}
