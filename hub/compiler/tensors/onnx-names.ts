// Picks a trainer's tensors from an ONNX file that does not record them. Exporters fold, transpose and merge parameters.
// Such a file would still load after the remaining ones are replaced, and answer wrongly, so it is rejected.
import type { GraphProto, ModelProto, TensorProto } from 'onnx-buf'
import { ModelError } from '#training/errors.ts'
import {
  isGeneratedName,
  readExporterMetadata,
  readStateDict,
  type StateDict,
} from '#training/onnx/exporter-metadata.ts'
import { listExamples } from '#training/onnx/tensor-record.ts'
import { isFloatInitializer } from './onnx-tensor.ts'
import { BATCH_COUNTER } from './roles.ts'

interface GuessedNames {
  readonly names: readonly string[]
  readonly buffers: readonly string[]
  readonly warnings: readonly string[]
}

type Initializers = Pick<GraphProto, 'initializer' | 'node'>

const EXPORT = 'export the model with tributary_fl.torch.export(model, example, path)'
const OR_SAFETENSORS = 'or give the initial weights as safetensors'

/** @param graphs the model's graph and its detached loss */
export function guessTensorNames(model: ModelProto, graphs: readonly GraphProto[]): GuessedNames {
  const all = {
    initializer: graphs.flatMap(({ initializer }) => initializer),
    node: graphs.flatMap(({ node }) => node),
  }
  const stateDict = readStateDict(model)
  if (stateDict) return matchStateDict(model, stateDict, all)
  return model.producerName === 'pytorch' ? matchPyTorchNames(all) : matchOtherNames(all)
}

/** The dynamo exporter lists the module's tensors, so the match is exact. */
function matchStateDict(
  model: ModelProto,
  { parameters, buffers }: StateDict,
  all: Initializers,
): GuessedNames {
  const stored = new Set(all.initializer.map(({ name }) => name))
  const { foldedFrom } = readExporterMetadata(model)
  // A tensor may keep its name for one use, while another use reads a folded copy that training would not update.
  const copied = new Set([...foldedFrom].flatMap(([name, sources]) => (stored.has(name) ? sources : [])))
  const names = [...parameters, ...buffers].filter((name) => stored.has(name) || !BATCH_COUNTER.test(name))
  const lost = names.filter((name) => !stored.has(name) || copied.has(name))
  if (lost.length === 0) return { names, buffers, warnings: [] }
  throw partialMatchError(
    `only ${names.length - lost.length} of the model's ${names.length} tensors can be written into the ONNX file ` +
      `by name: the exporter folded, merged or dropped ${listExamples(lost)}`,
    EXPORT,
  )
}

/** The TorchScript exporter puts true constants in nodes. An initializer with a generated name comes from a tensor. */
function matchPyTorchNames({ initializer, node }: Initializers): GuessedNames {
  const floats = initializer.filter(isFloatInitializer).map(({ name }) => name)
  const stored = new Set(floats)
  const merged = node
    .filter(({ opType, input: [source = ''] }) => opType === 'Identity' && stored.has(source))
    .flatMap(({ output }) => output)
    .filter((name) => !name.startsWith('/'))
  const names = floats.filter((name) => !isGeneratedName(name))
  const lost = [...merged, ...floats.filter(isGeneratedName)]
  if (lost.length === 0) return { names, buffers: [], warnings: [] }
  throw partialMatchError(describeRenamed(names, lost), EXPORT)
}

/** Operators whose constant operands are learned. */
const LAYERS = /^(MatMul|Gemm|Einsum|Conv|ConvTranspose|LSTM|GRU|RNN|Gather|\w+Normalization)$/

function matchOtherNames({ initializer, node }: Initializers): GuessedNames {
  const operands = new Set(node.filter(({ opType }) => LAYERS.test(opType)).flatMap(({ input }) => input))
  // Only PyTorch generates plain numbers as names. In other files they are positions.
  const isOwn = ({ name, dims }: TensorProto): boolean =>
    dims.length > 0 && (!isGeneratedName(name) || /^\d+$/.test(name))
  const floats = initializer.filter(isFloatInitializer)
  const names = floats.filter(isOwn).map(({ name }) => name)
  const others = floats.filter((each) => !isOwn(each))
  const lost = others
    .filter(({ name, dims }) => dims.length > 0 && operands.has(name))
    .map(({ name }) => name)
  if (lost.length > 0)
    throw partialMatchError(describeRenamed(names, lost), "name each initializer as the trainer's tensor")
  const warning =
    `the ONNX file does not record the trainer's tensors, so these scalars and generated initializers are taken ` +
    `for constants of the graph, which the trainer does not get: ${listExamples(others.map(({ name }) => name))}`
  return { names, buffers: [], warnings: others.length === 0 ? [] : [warning] }
}

function describeRenamed(names: readonly string[], lost: readonly string[]): string {
  return (
    `only ${names.length} of the ONNX file's ${names.length + lost.length} weights can be written by name: ` +
    `the exporter folded, renamed or merged ${listExamples(lost)}`
  )
}

function partialMatchError(finding: string, remedy: string): ModelError {
  return new ModelError(
    `${finding}, so published versions would answer wrongly; ${remedy}, ${OR_SAFETENSORS}`,
  )
}
