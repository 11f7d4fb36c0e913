/*
 * Non-differentiable random operators. In training the host supplies the numbers, so a seed gives the same result
 * anywhere. In evaluation and in published models, the runtime draws the numbers.
 */
import type { Shape } from '../graph/builder.ts'
import { getFloat, int, type Node } from '../graph/graph.ts'
import { elementCount } from '../manifest.ts'
import { toDataType } from '../onnx/proto/tensor-proto.ts'
import { emitAsIs, emitReplacement, type Emitter, input, type Operator, output } from './common/operator.ts'

/** Emits the node's output from uniform random inputs. */
type Draw = (node: Node, emitter: Emitter) => string

function random(draw: Draw): Operator {
  return {
    emit: (node, emitter) => {
      if (emitter.mode === 'evaluation') emitAsIs(node, emitter)
      else {
        const to = int(toDataType(emitter.type(output(node))))
        emitReplacement(node, emitter, { op: 'Cast', inputs: [draw(node, emitter)], attributes: { to } })
      }
      return () => []
    },
  }
}

/** If the first axis is the batch, each sample gets its own numbers. Otherwise all samples share them. */
function uniform({ uniform: fill, builder, batchSize }: Emitter, shape: Shape): string {
  return shape[0] === batchSize ? fill(shape) : builder.reshape(fill([1, ...shape]), shape)
}

const uniformNumbers = random((node, emitter) => {
  const { builder, shape } = emitter
  const low = getFloat(node, 'low', 0)
  const high = getFloat(node, 'high', 1)
  const scaled = builder.add('Mul', [uniform(emitter, shape(output(node))), builder.scalar(high - low)])
  return builder.add('Add', [scaled, builder.scalar(low)])
})

/** Box-Muller transform (1958): √(-2 · ln(1 - u)) · cos(2π · v) for uniform u and v. */
const normalNumbers = random((node, emitter) => {
  const { builder } = emitter
  const shape = emitter.shape(output(node))
  const count = elementCount(shape)
  const pairs = builder.reshape(uniform(emitter, [...shape, 2]), [count, 2])
  const [u = '', v = ''] = builder.addMultiOutput('Split', [pairs], 2, { axis: int(1), num_outputs: int(2) })
  const logarithm = builder.add('Log', [builder.add('Sub', [builder.scalar(1), u])])
  const radius = builder.add('Sqrt', [builder.add('Mul', [logarithm, builder.scalar(-2)])])
  const direction = builder.add('Cos', [builder.add('Mul', [v, builder.scalar(2 * Math.PI)])])
  const standard = builder.reshape(builder.add('Mul', [radius, direction]), shape)
  const scaled = builder.add('Mul', [standard, builder.scalar(getFloat(node, 'scale', 1))])
  return builder.add('Add', [scaled, builder.scalar(getFloat(node, 'mean', 0))])
})

const bernoulli = random((node, emitter) => {
  const chosen = uniform(emitter, emitter.shape(output(node)))
  return emitter.builder.add('Less', [chosen, input(node, 0)])
})

export const randoms: Record<string, Operator> = {
  RandomUniform: uniformNumbers,
  RandomUniformLike: uniformNumbers,
  RandomNormal: normalNumbers,
  RandomNormalLike: normalNumbers,
  Bernoulli: bernoulli,
}

/** Whether the operator returns different values on each run. */
export function isRandom({ op }: Node): boolean {
  return Object.hasOwn(randoms, op)
}
