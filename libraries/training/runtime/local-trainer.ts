/*
 * Trains and evaluates a compiled model deterministically, without modifying its inputs. A graph call may run many
 * steps and blocks the event loop, so use a worker thread to stay responsive. Between calls, the trainer reports
 * progress and checks the abort signal.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'

import { createChunkLoader } from './chunks.ts'
import { loadGpuEngine } from './gpu/engine.ts'
import { loadCpuEngine, type TrainerOptions } from './cpu-engine.ts'
import type { Engine, TrainingArtifacts } from './engine.ts'
import { evaluateSamples } from './evaluation.ts'
import { type BackboneDevice, BackboneRunner, toHeadManifest } from './features/backbone.ts'
import type { FeatureCache } from './features/feature-cache.ts'
import { type BackboneOptions, FeatureSource } from './features/feature-source.ts'
import { elementCount, type TrainingManifest } from '../manifest.ts'
import { TrainingDiverged } from '../errors.ts'
import { readDivergenceNote } from '../onnx/divergence-note.ts'
import { Random } from '../random.ts'
import type { EvaluateRequest, EvaluateResult, TrainRequest, TrainResult } from './requests.ts'
import { type SampleSource, toCheckedSource, toSource } from './sample-source.ts'
import { allIgnoredError, listCountingSamples } from './sample-weights.ts'
import type { Run } from './run.ts'

const SHUFFLE_STREAM = 0

export class LocalTrainer {
  readonly manifest: TrainingManifest
  /** Turns samples into the features that the engine's graphs take. */
  readonly backbone: BackboneRunner | undefined
  private readonly featureCache: FeatureCache | undefined
  private readonly engine: Engine
  /** The compiler's explanation of why this model might diverge. */
  private readonly divergenceNote: ReturnType<typeof readDivergenceNote>

  private constructor(
    engine: Engine,
    { trainingStep, manifest }: TrainingArtifacts,
    options: BackboneOptions,
  ) {
    this.divergenceNote = readDivergenceNote(trainingStep)
    this.manifest = manifest.backbone ? { ...engine.manifest, input: manifest.input } : engine.manifest
    this.backbone = options.backbone
    this.featureCache = options.featureCache
    this.engine = engine
  }

  static async load(artifacts: TrainingArtifacts, options: TrainerOptions = {}): Promise<LocalTrainer> {
    const { head, backbone } = splitArtifacts(artifacts, options, 'CPU')
    return new LocalTrainer(await loadCpuEngine(head, options), artifacts, { ...options, backbone })
  }

  /** Only one thread per process may use the GPU. `scratchDir` holds a profile until the first step ends. */
  static async loadOnGpu(
    artifacts: TrainingArtifacts,
    scratchDir: string,
    options: BackboneOptions = {},
  ): Promise<LocalTrainer> {
    const { head, backbone } = splitArtifacts(artifacts, options, 'GPU')
    return new LocalTrainer(await loadGpuEngine(head, scratchDir), artifacts, { ...options, backbone })
  }

  /** GPU only, valid after the first step: the operators that fell back to the CPU. */
  get operatorsOnCpu(): readonly string[] {
    return this.engine.operatorsOnCpu?.() ?? []
  }

  async trainEpochs(request: TrainRequest): Promise<TrainResult> {
    checkTrainRequest(request, this.manifest)
    // With a sampling rate, a failure would reveal that there are no samples, so the steps take only the noise.
    const isOnlyNoise = request.samples.count === 0 && request.privacy?.samplingRate !== undefined
    const samples = isOnlyNoise ? toSource(request.samples) : this.toEngineSource(request)
    if (request.privacy ?? this.manifest.privacy) return await this.trainPrivately(request, samples)
    const initialLoss = request.measureInitialLoss ? (await this.evaluate(request)).metrics.loss : undefined
    const run = this.engine.begin(request)
    try {
      return {
        ...(await this.runEpochs(run, samples, request)),
        ...(initialLoss !== undefined && { initialLoss }),
      }
    } catch (error) {
      throw error instanceof TrainingDiverged ? error.withNote(this.divergenceNote) : error
    } finally {
      run.release?.()
    }
  }

  private async trainPrivately(request: TrainRequest, samples: SampleSource): Promise<TrainResult> {
    const { privacy, measureInitialLoss } = request
    if (!privacy) throw new RangeError('privacy is missing; the model was compiled for DP-SGD')
    if (measureInitialLoss) throw new RangeError('measureInitialLoss is set, but DP-SGD reveals no loss')
    if (!this.engine.trainPrivately) throw new RangeError('DP-SGD needs one shard on the CPU')
    return await this.engine.trainPrivately({ ...request, samples, privacy })
  }

  private async runEpochs(run: Run, source: SampleSource, request: TrainRequest): Promise<TrainResult> {
    const { epochs, seed, onProgress } = request
    const shuffle = new Random(seed, SHUFFLE_STREAM)
    const order = listCountingSamples(source, this.manifest)
    const chunks = createChunkLoader(source, this.engine.manifest, seed)
    const steps = Math.ceil(order.length / this.manifest.batchSize) * epochs
    const epochLosses: number[] = []
    let samples = 0
    for (let epoch = 1; epoch <= epochs; epoch++) {
      shuffle.shuffle(order)
      let lossSum = 0
      samples = 0
      for (let first = 0; first < order.length; first += chunks.size) {
        request.signal?.throwIfAborted()
        const chunk = await chunks.load(order.subarray(first, first + chunks.size))
        let step = run.steps
        for (const { rows, loss } of chunk.batches.length > 0 ? await run.call(chunk) : []) {
          lossSum += loss * rows
          samples += rows
          step += 1
          onProgress?.({ epoch, epochs, step, steps, loss })
        }
        await nextTurn()
      }
      if (samples === 0) throw allIgnoredError(source.count)
      epochLosses.push(lossSum / samples)
    }
    const parameters = await run.finish()
    return {
      parameters,
      loss: epochLosses.at(-1) ?? 0,
      epochLosses,
      samples,
      steps: run.steps,
    }
  }

  async evaluate(request: EvaluateRequest): Promise<EvaluateResult> {
    checkParameters(request.parameters, this.manifest)
    return await evaluateSamples(this.engine, { ...request, samples: this.toEngineSource(request) })
  }

  private toEngineSource({ samples, signal }: Pick<EvaluateRequest, 'samples' | 'signal'>): SampleSource {
    const { manifest, backbone, featureCache: cache } = this
    const source = toCheckedSource(samples, manifest)
    const labelSize = elementCount(manifest.label.shape.slice(1))
    return backbone ? new FeatureSource(source, { backbone, cache, labelSize, signal }) : source
  }

  /** Releases the ONNX Runtime sessions. The trainer cannot be used afterwards. */
  async close(): Promise<void> {
    await this.backbone?.release()
    await this.engine.close()
  }
}

function splitArtifacts(
  artifacts: TrainingArtifacts,
  options: BackboneOptions,
  device: BackboneDevice,
): { head: TrainingArtifacts; backbone: BackboneRunner | undefined } {
  return {
    head: { ...artifacts, manifest: toHeadManifest(artifacts.manifest) },
    backbone: options.backbone ?? BackboneRunner.create(artifacts, device),
  }
}

function checkTrainRequest(request: TrainRequest, manifest: TrainingManifest): void {
  const { epochs, learningRate } = request
  if (!Number.isInteger(epochs) || epochs < 1)
    throw new RangeError(`epochs is ${epochs}, expected at least 1`)
  if (!Number.isFinite(learningRate) || learningRate <= 0) {
    throw new RangeError(`learningRate is ${learningRate}, expected a number above 0`)
  }
  checkParameters(request.parameters, manifest)
}

function checkParameters(parameters: Float32Array, manifest: TrainingManifest): void {
  if (parameters.length !== manifest.parameterCount) {
    throw new RangeError(`parameters has ${parameters.length} elements, expected ${manifest.parameterCount}`)
  }
}
