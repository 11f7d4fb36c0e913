// The job that compiles a campaign's graphs for the built-in engine.
import { readFile } from 'node:fs/promises'
import type { CompiledTraining, CompileSettings } from '#federation/coordinator/compiler.ts'
import { collectLargeGarbage } from '#util/process/memory.ts'
import { formatList } from '#util/text/shorten.ts'
import { compileForPod, estimateEvaluationPod, type PodModel } from '#training/compiler/memory/pod.ts'
import { localRanges } from '#training/local-ranges.ts'
import { assertNoRunningStatistics, FREEZE_STATISTICS } from '#training/compiler/privacy.ts'
import { parseDescription } from '#training/data/data-description.ts'
import { listUnlearnedScales, withLearnedScales } from '#training/data/data.ts'
import { listSurveyedColumns } from '#training/data/learned-scales.ts'
import {
  type CompiledModel,
  compileEvaluation,
  type Model,
  ModelError,
  Personalization,
  readModel,
  type TrainingConfigurationInput,
} from '#training/index.ts'
import { joinFrozenFile } from '#training/runtime/features/frozen-file.ts'
import type { CompilerJob } from './jobs.ts'
import { toJsonBytes, type WriteOutput } from './output.ts'
import { detectFileFormat } from './tensors/read.ts'

/** A separate function lets the caller garbage-collect the file's bytes. V8 ignores native memory pressure. */
async function loadModel(path: string): Promise<Model> {
  return readModel(await readFile(path))
}

/** The compiler validates the configuration against its schema and names the invalid field. */
export async function compile(
  { model: path, settings }: CompilerJob & { kind: 'compile' },
  output: WriteOutput,
): Promise<CompiledTraining> {
  if ((await detectFileFormat(path)) === 'safetensors') {
    throw new ModelError(
      'the model is a safetensors file, which has no graph for the built-in engine; set trainer.type to Container, ' +
        'or export an ONNX file with tributary_fl.torch.export',
    )
  }
  const { survey, unsurveyed, ...others } = settings
  if (unsurveyed !== undefined) {
    const warnings = warnOfUnlearnedScales(listUnlearnedScales(await readFile(path), unsurveyed))
    const compiled = await compileFile(path, others, output)
    return { ...compiled, warnings: [...warnings, ...(compiled.warnings ?? [])] }
  }
  if (!survey) return compileFile(path, others, output)
  const scaled = await output(
    withLearnedScales(await readFile(path), survey.data, survey.columns, survey.labels),
  )
  const compiled = await compileFile(scaled.path, others, output)
  return {
    ...compiled,
    model: scaled,
    warnings: [...warnOfCoarseScales(survey), ...(compiled.warnings ?? [])],
  }
}

function warnOfCoarseScales({ data, columns, labels }: NonNullable<CompileSettings['survey']>): string[] {
  const names = listSurveyedColumns(data)
    .filter(({ place }) => columns[place]?.coarseNodes)
    .map(({ name }) => `column ${JSON.stringify(name)}`)
  if (labels?.[0]?.coarseNodes) names.push('the label')
  if (names.length === 0) return []
  return [
    `the survey has only a coarse mean and deviation for ${formatList(names, 1)}, because the exact ones would reveal ` +
      'a cell; check the data for outliers, or declare Fixed numbers in the EdgeModel',
  ]
}

function warnOfUnlearnedScales(names: readonly string[]): string[] {
  if (names.length === 0) return []
  return [
    `no campaign has learned scale Standard or missing Mean for this version (${formatList(names, 1)}), so it is evaluated on ` +
      'unscaled values, with 0 for missing ones; train it first, or declare Fixed numbers',
  ]
}

async function compileFile(
  path: string,
  settings: CompileSettings,
  output: WriteOutput,
): Promise<CompiledTraining> {
  const model = await loadModel(path)
  collectLargeGarbage(path)
  const { shared, personal, podBytes, slowdown } = await compileModels(model, settings)
  if (settings.rejectsRunningStatistics) {
    const merged = shared.manifest.parameters.filter(({ trainable, local }) => !trainable && !local)
    assertNoRunningStatistics(
      merged.map(({ initializer }) => initializer),
      `keep them on the node with personalization LocalParameters, ${FREEZE_STATISTICS}`,
    )
  }
  const frozen = joinFrozenFile(shared)
  const compiled = {
    manifest: await output(toJsonBytes(shared.manifest)),
    trainingStep: await output(shared.trainingStep),
    evaluation: await output(shared.evaluation),
    ...(frozen && { base: await output(frozen) }),
    ...(shared.gpuStep && { gpuStep: await output(shared.gpuStep) }),
    parameters: await output(shared.initialParameters),
    warnings: slowdown === undefined ? shared.warnings : [slowdown, ...shared.warnings],
    podBytes,
    trainableCount: shared.manifest.trainableCount,
    tensors: shared.manifest.parameters.map(({ shape, trainable }) => ({ shape, trainable })),
    localRanges: localRanges(shared.manifest),
    ...(personal && {
      personal: {
        manifest: await output(toJsonBytes(personal.manifest)),
        trainingStep: await output(personal.trainingStep),
        ...(personal.gpuStep && { gpuStep: await output(personal.gpuStep) }),
      },
    }),
  }
  if (!settings.evaluatesForm) return compiled
  const { withFormGraph } = await import('./quantized/compile.ts')
  return withFormGraph(compiled, { ...settings, path, manifest: shared.manifest }, output)
}

/** The nodes correct their scores with the version's weights. With two classes, that would change no metric. */
function withStoredWeights<Graphs extends Pick<CompiledModel, 'manifest'>>(
  graphs: Graphs,
  model: Model,
): Graphs {
  const { classWeights = [] } = parseDescription(model.dataDescription) ?? {}
  const { manifest } = graphs
  const applies = classWeights.length > 2 && classWeights.length === manifest.label.classes
  return applies ? { ...graphs, manifest: { ...manifest, classWeights } } : graphs
}

async function compileModels(
  model: Model,
  { configuration, personalization, evaluationOnly, podLimitBytes }: CompileSettings,
): Promise<Omit<PodModel, 'shared'> & { shared: Omit<CompiledModel, 'report'> }> {
  if (evaluationOnly) {
    const shared = await compileEvaluation(model, JSON.parse(configuration || '{}'))
    return { shared: withStoredWeights(shared, model), podBytes: estimateEvaluationPod(model, shared) }
  }
  const own = personalization === undefined ? undefined : Personalization.parse(JSON.parse(personalization))
  const parsed = JSON.parse(configuration) as TrainingConfigurationInput
  return compileForPod(model, { configuration: parsed, personalization: own, podLimitBytes })
}
