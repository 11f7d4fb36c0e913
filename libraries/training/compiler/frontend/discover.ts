/*
 * The discovery run: executes the user's graph once on zeros at a fixed batch size to obtain all shapes and constant
 * values. Statically inferred shapes are checked against the size limit first.
 */
import * as ort from '../../onnx/onnx-runtime.ts'

import { findBatchAxes, withBatchSize } from '../../onnx/batch-axis.ts'
import type { Shape } from '../../graph/builder.ts'
import { ModelError } from '../../errors.ts'
import { removeDeadNodes } from '../../graph/dead-code.ts'
import {
  type ElementType,
  getValuesRead,
  quote,
  TENSOR_ARRAYS,
  type TensorData,
  type TensorValue,
  type ValueInfo,
  allocateZeros,
} from '../../graph/graph.ts'
import { withoutFixedBatch } from '../../onnx/transforms/fixed-batch.ts'
import { elementCount } from '../../manifest.ts'
import type { Model } from '../../onnx/read.ts'
import type { PreparedModel } from './prepare.ts'
import { assertSameSoftmax } from '../../onnx/transforms/upgrade-opset.ts'
import { writeModel } from '../../onnx/write.ts'
import { formatOrtError, loadSession } from '../../onnx/load-session.ts'

export interface Discovered {
  shapes: Map<string, Shape>
  types: Map<string, ElementType>
  constants: Map<string, TensorValue>
  /** Set if the batch is one of this many shards that run in lockstep. */
  shards?: number
}

/** Maximum number of elements in one graph value. */
const MAX_ELEMENTS = 2 ** 28
/** A run holds all values at once. Beyond this many elements, only the nodes whose results are needed run. */
const MAX_HELD_ELEMENTS = 2 ** 24

export async function discover(prepared: PreparedModel, batchSize: number): Promise<Discovered> {
  const fixed = prepared.inputs[0]?.shape[findBatchAxes(prepared.inputs)[0] ?? 0]
  if (typeof fixed !== 'number' || fixed === batchSize) return discoverAt(prepared, prepared.model, batchSize)
  const asGiven = await discoverAt(prepared, prepared.model, fixed)
  return discoverAt(
    prepared,
    withoutFixedBatch(prepared.model, asGiven, { from: fixed, to: batchSize }),
    batchSize,
  )
}

async function discoverAt(prepared: PreparedModel, model: Model, batchSize: number): Promise<Discovered> {
  const discovered = await runDiscovery(prepared, model, batchSize)
  assertSameSoftmax(model, discovered.shapes)
  const outputRows = discovered.shapes.get(prepared.output)?.[0]
  if (outputRows !== batchSize) {
    const found =
      outputRows === undefined
        ? 'is a single number for the whole batch, and training needs a result for each sample'
        : `has a first dimension of ${outputRows} for a batch of ${batchSize}`
    throw new ModelError(
      `graph output ${quote(prepared.output)} ${found}; its first dimension must be the batch`,
    )
  }
  return discovered
}

/** Runs `model`, which is the prepared model resized to `batchSize`. Does not check the output's batch axis. */
export async function runDiscovery(
  prepared: PreparedModel,
  model: Model,
  batchSize: number,
): Promise<Discovered> {
  const parameters = [...prepared.parameters, ...prepared.base]
  const inputs = withBatchSize(prepared.inputs, batchSize)
  const folded = [...prepared.constants].filter((name) => !model.initializers.has(name))
  const wanted = { shapes: listVariableValues(prepared), values: folded }
  const run = await runOnZeros(withoutWeights(model, parameters), inputs, wanted)
  const constants = new Map([...model.initializers].filter(([name]) => prepared.constants.has(name)))
  for (const name of folded) constants.set(name, plainTensor(name, run.values.get(name)))
  const shapes = new Map(run.shapes)
  const types = new Map(run.types)
  const constant = [...constants].map(([name, { type, shape }]) => ({ name, type, shape }))
  const weights = parameters.map(({ name, value: { type, shape } }) => ({ name, type, shape }))
  for (const { name, type, shape } of [...inputs, ...weights, ...constant]) {
    shapes.set(name, shape)
    types.set(name, type)
  }
  return { shapes, types, constants }
}

/** Lists the non-constant values: the first output of every node, plus any other outputs that are used. */
function listVariableValues({ model, nodes }: PreparedModel): string[] {
  const used = new Set([...model.outputs.map(({ name }) => name), ...nodes.flatMap(({ inputs }) => inputs)])
  return nodes
    .flatMap(({ outputs }) => outputs.filter((name, index) => index === 0 || used.has(name)))
    .filter((name) => name !== '')
}

interface Run {
  shapes: Map<string, Shape>
  types: Map<string, ElementType>
  values: Map<string, ort.Tensor>
}

type SizedInput = ValueInfo & { shape: number[] }

interface Fetches {
  shapes: readonly string[]
  values: readonly string[]
}

/** Turns weights into inputs so that ONNX Runtime keeps no extra copies. Their values do not affect shapes. */
function withoutWeights(model: Model, parameters: PreparedModel['parameters']): Weightless {
  const weights = new Map<string, TensorValue>()
  for (const { initializer, value, uses } of parameters) if (!uses) weights.set(initializer, value)
  return {
    ...model,
    initializers: new Map([...model.initializers].filter(([name]) => !weights.has(name))),
    weights: [...weights].map(([name, { type, shape }]) => ({ name, type, shape: [...shape] })),
  }
}

type Weightless = Model & { readonly weights: readonly SizedInput[] }

async function runOnZeros(model: Weightless, given: readonly SizedInput[], wanted: Fetches): Promise<Run> {
  const outputs = [...new Set([...wanted.shapes, ...wanted.values])]
  const inputs = [...given, ...model.weights]
  const graph = { inputs, outputs: outputs.map((name) => ({ name })), ...pickGraph(model) }
  const session = await loadSession(writeModel(graph, 'discovery', model.opset))
  try {
    const inferred = inferredShapes(session)
    const fetches = outputs.filter((name) => !inferred.has(name) || wanted.values.includes(name))
    const held = [...inferred.values()].reduce((sum, shape) => sum + elementCount(shape), 0)
    const compute = async (): Promise<Run['values']> =>
      held > MAX_HELD_ELEMENTS
        ? await executeNeeded(model, given, fetches)
        : await execute(session, zeroFeeds(given, model.weights), fetches)
    const values = fetches.length > 0 ? await compute() : new Map<string, ort.Tensor>()
    for (const [name, { dims }] of values) checkShape(name, dims)
    const observed = [...values].map(([name, { dims }]) => [name, dims] as const)
    return {
      shapes: new Map([...inferred, ...observed]),
      types: elementTypes(session, wanted.shapes),
      values,
    }
  } finally {
    await session.release()
  }
}

/** ONNX Runtime runs all nodes of a session, whatever is fetched. */
async function executeNeeded(
  model: Weightless,
  given: readonly SizedInput[],
  fetches: readonly string[],
): Promise<Run['values']> {
  const graph = removeDeadNodes({
    inputs: [],
    outputs: fetches.map((name) => ({ name })),
    ...pickGraph(model),
  })
  const read = new Set(graph.nodes.flatMap((node) => [...getValuesRead(node)]))
  const isRead = ({ name }: SizedInput): boolean => read.has(name)
  const samples = given.filter(isRead)
  const weights = model.weights.filter(isRead)
  const file = writeModel({ ...graph, inputs: [...samples, ...weights] }, 'discovery', model.opset)
  const session = await loadSession(file)
  try {
    return await execute(session, zeroFeeds(samples, weights), fetches)
  } finally {
    await session.release()
  }
}

/** All weights share one buffer of zeros. */
function zeroFeeds(
  inputs: readonly SizedInput[],
  weights: readonly SizedInput[],
): Record<string, ort.Tensor> {
  const largest = Math.max(0, ...weights.map(({ shape }) => elementCount(shape)))
  const shared = new Float32Array(largest)
  return Object.fromEntries([
    ...inputs.map((input) => [input.name, zeros(input)] as const),
    ...weights.map(({ name, shape }) => {
      return [name, new ort.Tensor('float32', shared.subarray(0, elementCount(shape)), shape)] as const
    }),
  ])
}

function zeros({ type, shape }: SizedInput): ort.Tensor {
  return new ort.Tensor(type, allocateZeros(type, elementCount(shape)), shape)
}

function pickGraph({ initializers, nodes }: Model): Pick<Model, 'initializers' | 'nodes'> {
  return { initializers, nodes }
}

async function execute(
  session: ort.InferenceSession,
  feeds: Record<string, ort.Tensor>,
  fetches: readonly string[],
): Promise<Map<string, ort.Tensor>> {
  try {
    return new Map(Object.entries(await session.run(feeds, fetches)))
  } catch (error) {
    throw new ModelError(`the model does not run on a batch of this size: ${formatOrtError(error)}`)
  }
}

function elementTypes(session: ort.InferenceSession, names: readonly string[]): Map<string, ElementType> {
  const types = new Map<string, ElementType>()
  const wanted = new Set(names)
  for (const { name, isTensor, ...output } of session.outputMetadata) {
    if (!wanted.has(name)) continue
    const type = isTensor && 'type' in output ? output.type : 'no tensor'
    if (!isElementType(type) || type === 'float64') {
      throw new ModelError(
        `value ${quote(name)} has element type ${type}; supported where values depend on the input or on ` +
          'parameters are float32, int64, int32, bool and integers of 8 or 16 bits',
      )
    }
    types.set(name, type)
  }
  return types
}

/** Returns the fully inferred shapes, checked against the size limit. Skips `[]`, which may mean "unknown". */
function inferredShapes(session: ort.InferenceSession): Map<string, Shape> {
  const shapes = new Map<string, Shape>()
  for (const output of session.outputMetadata) {
    if (!output.isTensor || output.shape.length === 0) continue
    const sizes = output.shape.filter((size) => typeof size === 'number')
    const known = sizes.filter((size) => size >= 0)
    checkShape(output.name, known)
    if (known.length === output.shape.length) shapes.set(output.name, known)
  }
  return shapes
}

function checkShape(name: string, shape: Shape): void {
  const count = elementCount(shape)
  if (count >= 1 && count <= MAX_ELEMENTS) return
  throw new ModelError(
    `value ${quote(name)} has shape [${shape.join(', ')}], ${count} elements; supported are 1 to ${MAX_ELEMENTS}`,
  )
}

function plainTensor(name: string, tensor: ort.Tensor | undefined): TensorValue {
  const { type, dims, data } = tensor ?? { type: 'nothing', dims: [], data: [] }
  const isArray = Object.values(TENSOR_ARRAYS).some((array) => data instanceof array)
  if (isElementType(type) && isArray) return { type, shape: dims, data: data as TensorData }
  throw new ModelError(
    `constant ${quote(name)} has element type ${type}; supported are ${Object.keys(TENSOR_ARRAYS).join(', ')}`,
  )
}

function isElementType(type: string): type is ElementType {
  return Object.hasOwn(TENSOR_ARRAYS, type)
}
