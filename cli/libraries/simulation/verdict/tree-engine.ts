// Grows boosted trees alone. A node runs the campaign's steps on its own histograms, so it also has its own survey, bins
// and class weights. The `parameters` of a model are the words of its encoded forest.
import { readFile } from 'node:fs/promises'
import { getRounds } from '#crds/federated-round/spec-access.ts'
import { SurveyAggregator } from '#federation/survey/aggregator.ts'
import { BinnedRows } from '#federation/trees/binned-rows.ts'
import { readTreeDescriptor, type TreeDescriptor } from '#federation/trees/descriptor.ts'
import { evaluateForest } from '#federation/trees/evaluate.ts'
import { decodeForest, getLabelLimits, encodeForest, type Forest } from '#federation/trees/forest.ts'
import { growForest } from '#federation/trees/grow.ts'
import { Histograms } from '#federation/trees/histograms.ts'
import { plantForest, type Surveyed } from '#federation/trees/plant.ts'
import { readTreeSignature } from '#hub/compiler/trees/signature.ts'
import { loadBoostingKernels } from '#kernels/native-kernels.ts'
import { computeClassWeights } from '#training/compiler/class-weights.ts'
import { readModel, type SampleSource } from '#training/index.ts'
import { toSource } from '#training/runtime/sample-source.ts'
import { memoize } from '#util/memoize.ts'
import { toBytes } from '#util/typed-arrays.ts'
import type { AloneEngine, AloneSettings } from './alone-engine.ts'
import type { NodeSamples, Predictor } from './scored-samples.ts'

/** A round visits each row once for each growing tree, whereas a prediction visits it once for each finished tree. */
const EPOCHS_PER_ROUND = 0.1

export async function loadTreeEngine(settings: AloneSettings, model: Uint8Array): Promise<AloneEngine> {
  const { spec, files } = settings
  const descriptor = await readTreeDescriptor(files.manifest)
  const { trees: shape, samples: manifest } = descriptor
  const federated = decodeForest(shape, await readFile(files.parameters))
  // The loss of numbers is measured in this scale, so all models must share it. It does not change their predictions.
  const [center = 0, width = 1] = federated.labelScale
  const places = readTreeSignature(model, readModel(model)).values.map(({ place }) => place)
  const opened = { predictor: createPredictor(descriptor), [Symbol.asyncDispose]: () => Promise.resolve() }
  return {
    manifest,
    classWeights: federated.classWeights,
    limits: getLabelLimits(shape, federated),
    epochs: EPOCHS_PER_ROUND,
    patience: spec.until?.patience,
    // The trees of a campaign grow also in the rounds that a node misses, and a node alone would miss none.
    countRounds: (last) => (spec.until?.patience === undefined ? last : getRounds(spec)),
    getFederated: () => Promise.resolve(toParameters(federated)),
    async openLearner(samples, signal) {
      const surveyed = await surveyAlone(samples, places, settings)
      const histograms = new Histograms(new BinnedRows(shape, samples.training, loadBoostingKernels()))
      return {
        ...opened,
        initial: toParameters(plantForest(shape, { ...surveyed, labelScale: { center, width } })),
        classWeights: surveyed.classWeights,
        async train(parameters, { seed }) {
          const forest = toForest(descriptor, parameters)
          return toParameters(growForest(shape, forest, await histograms.count(forest, seed, signal)))
        },
      }
    },
    openPredictor: () => Promise.resolve(opened),
  }
}

/** The statistics do not leave the node, so they need no minimum of samples. */
async function surveyAlone(
  { summarize }: NodeSamples,
  places: readonly number[],
  { spec, survey: plan }: AloneSettings,
): Promise<Surveyed> {
  const { columns = 0, classes: classCount = 0, labels: labelCount } = plan ?? {}
  const total = new SurveyAggregator(columns, classCount, labelCount)
  total.add(await summarize({ minimum: 1, columns, labels: labelCount }))
  const { classes, labels, columns: statistics } = total.statistics()
  const scheme = spec.training?.classWeights ?? 'Equal'
  return {
    features: places.map((place) => statistics[place]),
    label: labels?.columns[0],
    classes,
    classWeights: scheme === 'Equal' ? undefined : computeClassWeights(scheme, classes),
  }
}

/** The held-out rows are evaluated after every round. They keep their scores, so each tree is applied only once. */
function createPredictor(descriptor: TreeDescriptor): Predictor {
  const { trees: shape, samples: manifest } = descriptor
  // A view of the same samples with other weights is another object, but it has the same `fill`.
  const getCache = memoize((_fill: SampleSource['fill']): { rows?: BinnedRows } => ({}))
  return {
    manifest,
    async evaluate(request) {
      const source = toSource(request.samples)
      const rows = (getCache(source.fill).rows ??= new BinnedRows(shape, source, loadBoostingKernels()))
      return await evaluateForest(
        { rows, manifest, forest: toForest(descriptor, request.parameters) },
        request,
      )
    },
  }
}

const toParameters = (forest: Forest): Float32Array =>
  new Float32Array(new Uint8Array(encodeForest(forest)).buffer)

const toForest = ({ trees }: TreeDescriptor, parameters: Float32Array): Forest =>
  decodeForest(trees, toBytes(parameters))
