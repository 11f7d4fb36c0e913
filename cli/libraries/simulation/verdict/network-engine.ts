// Trains the built-in engine's network alone. A node repeats the training that it did in the campaign, with the same
// samples, seeds and learning rates, but continues from its own parameters.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BuiltinSpec, toBuiltinSpec } from '#crds/federated-round/spec-access.ts'
import { readManifestFile } from '#edge-agent/trainer/onnx/load-trainers.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { computeClassWeights } from '#training/compiler/class-weights.ts'
import { type CompiledModel, LocalTrainer, type SampleSource } from '#training/index.ts'
import { elementCount } from '#training/manifest.ts'
import { FeatureCache } from '#training/runtime/features/feature-cache.ts'
import { compileCampaign } from '../compile.ts'
import { withOrdinaryTraining } from '../ordinary-training.ts'
import type { AloneEngine, AloneSettings } from './alone-engine.ts'
import { rebuildPersonalModel } from './personal-model.ts'

export async function loadNetworkEngine(settings: AloneSettings, model: Uint8Array): Promise<AloneEngine> {
  const { files, personal, caches } = settings
  const given = toBuiltinSpec(settings.spec)
  const { training } = withOrdinaryTraining(given)
  const spec = { ...given, training: { ...training, threads: 1, device: undefined } }
  const rateFactor = training.optimizer.learningRate / given.training.optimizer.learningRate
  const { epochs } = spec.training
  const featureCache = new FeatureCache({ ...caches, dir: join(caches.dir, 'features'), keepsOthers: true })
  const compiled = await compileCampaign(spec, model)
  const start = toFloats(compiled.initialParameters)
  const global = toFloats(await readFile(files.parameters))
  const load = async (graphs: CompiledModel) => {
    const predictor = await LocalTrainer.load(graphs, { kernels: loadKernels().kernels, featureCache })
    return { predictor, [Symbol.asyncDispose]: () => predictor.close() }
  }
  return {
    manifest: compiled.manifest,
    start,
    classWeights: (await readManifestFile(files.manifest)).classWeights,
    epochs,
    async getFederated(samples, rounds, signal) {
      const replay = { rounds, samples, epochs, global, signal, featureCache }
      const result = personal ? await rebuildPersonalModel(personal, replay) : global
      return await reorder(result, files.manifest, compiled)
    },
    async openLearner({ training: samples }, signal) {
      const weights = weighClasses(spec, samples, compiled)
      const loaded = await load(weights ? await compileCampaign(spec, model, weights) : compiled)
      return {
        ...loaded,
        initial: start,
        classWeights: weights,
        async train(parameters, { learningRate, seed }) {
          const request = {
            samples,
            parameters,
            learningRate: learningRate * rateFactor,
            seed,
            epochs,
            signal,
          }
          return (await loaded.predictor.trainEpochs(request)).parameters
        },
      }
    },
    openPredictor: () => load(compiled),
  }
}

/** A node alone would take its class weights from its own labels. */
function weighClasses(
  { training: { classWeights = 'Equal' } }: BuiltinSpec,
  { labels }: SampleSource,
  { manifest }: CompiledModel,
): number[] | undefined {
  if (classWeights === 'Equal') return undefined
  const counts = new Array<number>(manifest.label.classes ?? 2).fill(0)
  for (const label of labels ?? []) if (label in counts) counts[label] = (counts[label] ?? 0) + 1
  return computeClassWeights(classWeights, counts)
}

const toFloats = (bytes: Uint8Array): Float32Array => new Float32Array(new Uint8Array(bytes).buffer)

/** Copies by name, because graphs for DP-SGD or personalization may order the parameters differently. */
async function reorder(
  values: Float32Array,
  manifest: string,
  compiled: CompiledModel,
): Promise<Float32Array> {
  const offsets = new Map(compiled.manifest.parameters.map(({ name, offset }) => [name, offset]))
  const parameters = toFloats(compiled.initialParameters)
  for (const { name, offset, shape } of (await readManifestFile(manifest)).parameters) {
    if (!offsets.has(name)) throw new Error(`the model for training alone has no parameter ${name}`)
    parameters.set(values.subarray(offset, offset + elementCount(shape)), offsets.get(name))
  }
  return parameters
}
