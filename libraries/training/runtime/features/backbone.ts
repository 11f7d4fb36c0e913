/* Runs the frozen backbone of a compiled model. Its session is created on first use: cached features need none. */
import { type Backbone, elementCount, type TrainingManifest } from '../../manifest.ts'
import { InferenceSession } from '../../onnx/onnx-runtime.ts'
import { sessionOptions } from '../../onnx/session-options.ts'
import { tensor } from '../feeds.ts'
import { specializeForGpu } from '../gpu/specialize.ts'
import { type GraphFile, readGraphFile } from '../graph-file.ts'

export type BackboneDevice = 'CPU' | 'GPU'

export class BackboneRunner {
  /** Identifies the computation. Devices round differently, so their features are not interchangeable. */
  readonly id: string
  readonly batchSize: number
  /** Number of values per sample, before and after the backbone. */
  readonly inputSize: number
  readonly featureSize: number
  readonly #input: TrainingManifest['input']
  readonly #output: string
  readonly #load: () => Promise<InferenceSession>
  #session: InferenceSession | undefined

  private constructor(
    { input, threads }: TrainingManifest,
    backbone: Backbone,
    file: GraphFile,
    device: BackboneDevice,
  ) {
    this.id = `${backbone.digest} ${device}`
    this.batchSize = backbone.batchSize
    this.inputSize = elementCount(input.shape.slice(1))
    this.featureSize = elementCount(backbone.features.shape.slice(1))
    this.#input = { ...input, shape: [backbone.batchSize, ...input.shape.slice(1)] }
    this.#output = backbone.output
    this.#load = async () => {
      const bytes = await readGraphFile(file)
      if (device === 'CPU') return await InferenceSession.create(bytes, sessionOptions(threads))
      const specialized = specializeForGpu(bytes, threads)
      return await InferenceSession.create(specialized.file, specialized.options)
    }
  }

  /** Returns undefined if the model has no backbone. */
  static create(
    { manifest, backbone: file }: { manifest: TrainingManifest; backbone?: GraphFile | undefined },
    device: BackboneDevice,
  ): BackboneRunner | undefined {
    if (!manifest.backbone) return undefined
    if (!file) throw new RangeError('the graph descriptor lists a backbone, but its file is missing')
    return new BackboneRunner(manifest, manifest.backbone, file, device)
  }

  /** Returns the features of `batchSize` samples. */
  async run(samples: Float32Array): Promise<Float32Array> {
    this.#session ??= await this.#load()
    const outputs = await this.#session.run({ [this.#input.name]: tensor(samples, this.#input.shape) })
    return outputs[this.#output]?.data as Float32Array
  }

  /** Frees the session. A later run creates a new one. */
  async release(): Promise<void> {
    const session = this.#session
    this.#session = undefined
    await session?.release()
  }
}

/** The descriptor as the engines see it: their graphs take features in place of samples. */
export function toHeadManifest(manifest: TrainingManifest): TrainingManifest {
  return manifest.backbone ? { ...manifest, input: manifest.backbone.features } : manifest
}
