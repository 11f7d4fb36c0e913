import { getStoredBytes } from '#util/cache/record-cache.ts'
import { formatBinaryBytes } from '#util/text/bytes.ts'
import { padColumns } from '#util/text/columns.ts'
import type { Fusion } from '#training/graph/builder.ts'
import { quote, type ValueInfo } from '#training/graph/graph.ts'
import type { FrozenSummary } from '#training/compiler/hints.ts'
import { elementCount } from '#training/manifest.ts'
import { formatMemoryPlan } from '#training/compiler/memory/plan.ts'
import type { BackboneReport, CompileReport, ReportedParameter } from '#training/compiler/report.ts'
import { formatInputContent } from '../output/inputs.ts'
import { formatMediaInput } from '../output/media.ts'
import type { Ensemble } from './ensemble.ts'
import type { Inspection } from './inspect.ts'

export function formatInspection(inspection: Inspection): string {
  const { inputs, outputs, ensemble, loss } = inspection
  const media = formatMediaInput(inspection)
  return joinLines([
    `opset ${inspection.opset}, ${inspection.nodes} nodes`,
    ...inputs
      .filter(({ name }) => !loss?.labels.includes(name))
      .map((info) => `input  ${formatValueInfo(info)}${formatContent(info.name, inspection)}`),
    ...(media === undefined ? [] : [`${inspection.image ? 'image' : 'audio'}  ${media}`]),
    ...(loss?.labels ?? [])
      .flatMap((label) => inputs.filter(({ name }) => name === label))
      .map((info) => `label  ${formatValueInfo(info)}`),
    ...outputs.map((info) => `${info.name === loss?.output ? 'loss  ' : 'output'} ${formatValueInfo(info)}`),
    '',
    ...(ensemble ? formatEnsemble(ensemble) : formatNetwork(inspection)),
  ])
}

function formatEnsemble({ trees, leaves }: Ensemble): string[] {
  return [
    `tree ensemble: ${trees} ${trees === 1 ? 'tree' : 'trees'} with ${leaves} ${leaves === 1 ? 'leaf' : 'leaves'}`,
    'trees are not trained further: trainer.type Trees grows new ones, and task.type Evaluation scores these',
  ]
}

function formatNetwork(inspection: Inspection): string[] {
  const { operators, parameters, elements, problems, loss } = inspection
  return [
    ...formatTable([
      ['operator', 'count', 'gradient'],
      ...operators.map(({ operator, count, gradient }) => [escapeName(operator), String(count), gradient]),
    ]),
    '',
    ...formatTable([
      ['parameter', 'shape', 'elements', ''],
      ...parameters.map((parameter) => [...toParameterCells(parameter), parameter.part]),
    ]),
    '',
    `elements: ${elements.learns} trainable, ${elements.state} running state, ${elements.constant} constant`,
    ...formatRecorded(inspection.recorded),
    ...formatFrozen(inspection.frozen),
    ...formatBackbone('backbone, with an image or audio input: ', inspection.backbone),
    ...formatHints(inspection.hints),
    ...inspection.notes.map((note) => `note: ${note}`),
    ...(problems.length === 0
      ? [loss ? 'can be trained with training.loss.type: Model' : 'can be trained']
      : ['cannot be trained:', ...problems.map((text) => `  - ${text}`)]),
  ]
}

function formatContent(input: string, { namedInputs = [] }: Inspection): string {
  const entry = namedInputs.find(({ name }) => name === input)
  return entry ? `: ${escapeName(formatInputContent(entry, namedInputs))}` : ''
}

export function formatReport(report: CompileReport): string {
  const { operators, parameters, elements, nodes, memory, files } = report
  return joinLines([
    ...formatTable([
      ['operator', 'model', 'training step', 'evaluation'],
      ...operators.map((entry) => [
        escapeName(entry.operator),
        ...[entry.model, entry.trainingStep, entry.evaluation].map(String),
      ]),
      ['all', String(nodes.model), String(nodes.trainingStep), String(nodes.evaluation)],
    ]),
    '',
    ...formatTable([
      ['parameter', 'shape', 'elements', ''],
      ...parameters.map((parameter) => [...toParameterCells(parameter), parameter.kind]),
    ]),
    '',
    `elements     ${elements.trained} trained, ${elements.state} state, ${elements.frozen} frozen; ` +
      `${elements.optimizerState} optimizer state, ${elements.constants} objective constants`,
    `folded       ${nodes.folded} of ${nodes.model} model nodes (constant or unused), ${nodes.foldedInStep} more in ` +
      'the training step',
    `removed      ${nodes.repeatedInStep} redundant nodes from the training step`,
    `fused        ${formatFusions(report)}`,
    `batch        ${report.batchSize} rows in training, ${report.evaluationBatchSize} in evaluation`,
    `threads      ${formatThreads(report)}`,
    `calls        up to ${report.stepsPerCall} steps each`,
    `memory       ${formatBinaryBytes(memory.parameters)} parameters, ${formatBinaryBytes(memory.optimizerState)} optimizer state, ` +
      `${formatBinaryBytes(memory.values)} activations; estimated training peak ${formatBinaryBytes(memory.peak)}`,
    `plan         ${formatPlan(report)}`,
    `arithmetic   ${report.multiplyAddsPerSample} multiply-adds per sample in the forward pass`,
    `files        training step ${formatBinaryBytes(files.trainingStep)}, evaluation ${formatBinaryBytes(files.evaluation)}`,
    ...formatBackbone('backbone     ', report.backbone),
    ...formatFrozen(report.frozen),
    ...formatHints(report.hints),
  ])
}

function formatRecorded(recorded: Inspection['recorded']): string[] {
  if (!recorded) return []
  const { tensors, frozen, buffers, tied } = recorded
  return [`recorded tensors: ${tensors} (frozen: ${frozen}, buffers: ${buffers}, tied: ${tied})`]
}

function formatFrozen(frozen: readonly FrozenSummary[]): string[] {
  return frozen.map(
    ({ pattern, tensors, elements }) =>
      `${escapeName(pattern)} freezes ${elements} elements in ${tensors} ${tensors === 1 ? 'tensor' : 'tensors'}`,
  )
}

function formatBackbone(title: string, backbone: BackboneReport | undefined): string[] {
  if (!backbone) return []
  const { nodes, fileBytes, featuresPerSample, multiplyAddsPerSample } = backbone
  const disk = formatBinaryBytes(getStoredBytes(Float32Array.BYTES_PER_ELEMENT * featuresPerSample))
  return [
    `${title}${nodes} nodes, ${formatBinaryBytes(fileBytes)}, ${multiplyAddsPerSample} multiply-adds per sample; ` +
      `its ${featuresPerSample} features take ${disk} per sample in the cache`,
  ]
}

export function formatHints(hints: readonly string[]): string[] {
  return hints.length === 0 ? [] : ['hints:', ...hints.map((text) => `  - ${text}`)]
}

function formatFusions({ fusions }: CompileReport): string {
  const texts = fusions.map(({ fusion, count }) => `${FUSIONS[fusion]} (${count})`)
  return texts.length === 0 ? 'nothing' : texts.join(', ')
}

const FUSIONS: Readonly<Record<Fusion, string>> = {
  ActivationInLoss: 'last activation into the loss',
  UpdateInProduct: 'update into a matrix product',
  WinogradConvolution: 'Winograd convolution',
  ConvolutionAsProduct: 'convolution as a matrix product',
  ReluAfterPooling: 'Relu after MaxPool',
  LastStepAsState: 'last recurrent step from the state',
}

function formatThreads({ threads, shards }: CompileReport): string {
  if (threads === 1) return '1'
  return `${threads}, ${shards > 1 ? `each batch in ${shards} shards` : 'used within each operator'}`
}

function formatPlan({ plan }: CompileReport): string {
  const { memoryLimitBytes, recomputedNodes } = plan
  const limit = memoryLimitBytes === undefined ? 'no limit' : `limit ${formatBinaryBytes(memoryLimitBytes)}`
  const recomputed = recomputedNodes > 0 ? ` (${recomputedNodes} nodes)` : ''
  return `${limit}: ${formatMemoryPlan(plan)}${recomputed}`
}

export function joinLines(parts: readonly string[]): string {
  return `${parts.join('\n')}\n`
}

function toParameterCells({
  name,
  knownAs,
  shape,
}: ReportedParameter | Inspection['parameters'][number]): string[] {
  const both = knownAs === undefined ? escapeName(name) : `${escapeName(name)} (${escapeName(knownAs)})`
  return [both, `[${shape.join(', ')}]`, String(elementCount(shape))]
}

function formatValueInfo(info: ValueInfo | { name: string }): string {
  if (!('type' in info)) return escapeName(info.name)
  const sizes = info.shape.map((entry) =>
    typeof entry === 'number' ? entry : escapeName(entry === '' ? '?' : entry),
  )
  return `${escapeName(info.name)} ${info.type} [${sizes.join(', ')}]`
}

/** Escapes control characters, because names come from an untrusted model file. */
export function escapeName(text: string): string {
  return quote(text).slice(1, -1)
}

/** Pads each column to its widest cell and right-aligns numbers. */
export function formatTable(rows: readonly (readonly string[])[]): string[] {
  // A heading follows the cell below it.
  return padColumns(rows, 2, (column, row) => /^\d+$/.test(rows[Math.max(row, 1)]?.[column] ?? ''))
}
