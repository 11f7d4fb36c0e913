/* Runs an operator that needs no gradient rule, because no gradient passes through it. */
import type { Operator } from './common/operator.ts'

/**
 * Each used output is followed by a Reshape to its discovered shape. ONNX Runtime cannot infer the shapes of every
 * operator, and an output whose size depends on the data must fail instead of shifting rows.
 */
export const forwardOnly: Operator = {
  emit: (node, { builder, shape }) => {
    const outputs = node.outputs.map((name) => (name === '' ? '' : builder.fresh(`${name}.unshaped`)))
    builder.append({ ...node, outputs })
    for (const [index, name] of node.outputs.entries()) {
      if (!node.forwardOnly?.includes(name)) continue
      const inputs = [outputs[index] ?? '', builder.int64(shape(name))]
      builder.append({ op: 'Reshape', name: '', inputs, outputs: [name], attributes: {} })
    }
    return () => []
  },
}
