/*
 * Builds the final graph, which takes the data set and row indices and runs several steps per call in a Loop. This
 * avoids the overhead of separate calls (about 6 µs per tensor), and the results are bit-identical.
 */
import { GraphBuilder } from '../../graph/builder.ts'
import { type Graph, type Node, renameValues, type ValueInfo, listAllValueNames } from '../../graph/graph.ts'

/** Classifies the inputs and outputs of a single-step graph. */
export interface StepRoles {
  /** Inputs with one row per sample. The single step takes one batch; the final graph takes the whole data set. */
  samples: readonly string[]
  /** Inputs that differ between steps. They get a leading step axis in the final graph. */
  perStep: readonly string[]
  /** Values that each step updates and passes to the next. */
  carried: readonly { name: string; output: string }[]
  loss: string
  batchSize: number
}

export interface MultiStepGraph {
  graph: Graph
  /** Graph input [stepsPerCall, batch], int32: the data set row indices of each batch. */
  rows: string
  /** Graph input [], int64: the number of steps to run, from 1 to stepsPerCall. Absent if stepsPerCall is 1. */
  steps?: string
}

export function buildMultiStep(step: Graph, roles: StepRoles, stepsPerCall: number): MultiStepGraph {
  const builder = new GraphBuilder(listAllValueNames(step))
  const rows = builder.input('rows', [stepsPerCall, roles.batchSize], 'int32')
  const inputs = [...step.inputs.map((info) => toOuterInput(info, roles, stepsPerCall)), ...builder.inputs]
  const context = { builder, step, roles, rows }
  if (stepsPerCall === 1) return { graph: { ...buildWithoutLoop(context), inputs }, rows }
  const steps = builder.input('steps', [], 'int64')
  return {
    graph: { ...buildWithLoop(context, steps), inputs: [...inputs, ...builder.inputs.slice(1)] },
    rows,
    steps,
  }
}

interface Context {
  builder: GraphBuilder
  step: Graph
  roles: StepRoles
  rows: string
}

function toOuterInput(info: ValueInfo, { samples, perStep }: StepRoles, stepsPerCall: number): ValueInfo {
  if (samples.includes(info.name)) return { ...info, shape: ['samples', ...info.shape.slice(1)] }
  return perStep.includes(info.name) ? { ...info, shape: [stepsPerCall, ...info.shape] } : info
}

function buildWithoutLoop(context: Context): Omit<Graph, 'inputs'> {
  const { builder, step, roles } = context
  const first = builder.constant({ type: 'int64', shape: [], data: BigInt64Array.of(0n) })
  const names = gatherBatch(context, first)
  names.set(roles.loss, builder.fresh(`${roles.loss}.step`))
  const body = renameValues(step, names)
  const loss = node('Reshape', [names.get(roles.loss) ?? '', builder.int64([1])], roles.loss)
  return {
    outputs: toOuterOutputs(step, roles, 1),
    initializers: new Map([...step.initializers, ...builder.initializers]),
    nodes: [...builder.nodes, ...body.nodes, loss],
    ...(body.values && { values: body.values }),
  }
}

function buildWithLoop(context: Context, steps: string): Omit<Graph, 'inputs'> {
  const { builder, step, roles } = context
  const iteration = builder.fresh('iteration')
  const names = gatherBatch(context, iteration)
  for (const name of [roles.loss, ...roles.carried.flatMap((each) => [each.name, each.output])]) {
    names.set(name, builder.fresh(`${name}.step`))
  }
  const body = renameValues(step, names)
  const condition = builder.fresh('goes_on')
  const nextCondition = builder.fresh('goes_on.next')
  const inner = (name: string): string => names.get(name) ?? name
  const carriedIn = roles.carried.map(({ name }) => ({
    ...getValueInfo(step.inputs, name),
    name: inner(name),
  }))
  const outputs = [...roles.carried.map(({ output }) => output), roles.loss]
  const loop: Node = {
    ...node('Loop', [steps, '', ...roles.carried.map(({ name }) => name)], ''),
    name: 'steps',
    outputs,
    attributes: {
      body: {
        kind: 'graph',
        value: {
          inputs: [
            { name: iteration, type: 'int64', shape: [] },
            { name: condition, type: 'bool', shape: [] },
            ...carriedIn,
          ],
          outputs: [
            { name: nextCondition, type: 'bool', shape: [] },
            ...outputs.map((name) => ({ ...getValueInfo(step.outputs, name), name: inner(name) })),
          ],
          initializers: new Map([...step.initializers, ...builder.initializers]),
          nodes: [...builder.nodes, node('Identity', [condition], nextCondition), ...body.nodes],
          ...(body.values && { values: body.values }),
        },
      },
    },
  }
  return { outputs: toOuterOutputs(step, roles, 'steps'), initializers: new Map(), nodes: [loop] }
}

/** Emits the Gathers that select one step's inputs. Returns a map from the original names to the gathered values. */
function gatherBatch({ builder, roles, rows }: Context, iteration: string): Map<string, string> {
  const gather = (name: string, indices: string): [string, string] => [
    name,
    builder.add('Gather', [name, indices], {}, `${name}.step`),
  ]
  const [, batchRows] = gather(rows, iteration)
  return new Map([
    ...roles.perStep.map((name) => gather(name, iteration)),
    ...roles.samples.map((name) => gather(name, batchRows)),
  ])
}

function toOuterOutputs(step: Graph, { loss }: StepRoles, steps: number | string): Graph['outputs'] {
  return step.outputs.map((output) =>
    output.name === loss ? { name: loss, type: 'float32', shape: [steps] } : output,
  )
}

function getValueInfo(infos: Graph['outputs'], name: string): ValueInfo {
  const found = infos.find((info) => info.name === name)
  if (found && 'type' in found) return found
  throw new Error(`unreachable: ${name} is not declared with its type`)
}

function node(op: string, inputs: readonly string[], output: string): Node {
  return { op, name: `${output}.published`, inputs, outputs: [output], attributes: {} }
}
