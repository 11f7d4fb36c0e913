/* A GPU training run. Parameters, state and constants stay on the GPU; only step inputs and losses are copied. */
import { TrainingDiverged } from '../../errors.ts'
import { elementCount, type TrainingManifest } from '../../manifest.ts'
import { constantTensors } from '../objective-constants.ts'
import { batchTensors, parameterTensors, tensor, type Tensors } from '../feeds.ts'
import type { LoadedGraph } from '../loaded-graph.ts'
import { BufferPool } from '../buffer-pool.ts'
import type { TrainRequest } from '../requests.ts'
import { checkFinite, type Chunk, type Run, type Step } from '../run.ts'
import { type Batch, fillBatch, newBatch } from '../samples.ts'
import { StepInputs } from '../step-inputs.ts'
import { type Copier, getTensor } from './copier.ts'

interface Parts {
  upload: Copier
  step: LoadedGraph
  download: Copier
}

export class GpuRun implements Run {
  steps = 0
  private readonly manifest: TrainingManifest
  private readonly parts: Parts
  private readonly request: TrainRequest
  private readonly inputs: StepInputs
  private readonly batch: Batch
  private readonly feeds: Tensors
  /** Tensors in GPU memory, keyed by step input name. */
  private resident: Tensors = {}

  constructor(manifest: TrainingManifest, parts: Parts, request: TrainRequest) {
    this.manifest = manifest
    this.parts = parts
    this.request = request
    this.inputs = new StepInputs(manifest, request)
    this.batch = newBatch(manifest, manifest.batchSize)
    // The GPU step takes the inputs of a multi-step call without their step axis.
    const stepFeeds = Object.entries(this.inputs.feeds).map(
      ([name, all]) => [name, all.reshape(all.dims.slice(1))] as const,
    )
    this.feeds = { ...batchTensors(manifest, this.batch), ...Object.fromEntries(stepFeeds) }
  }

  async call({ samples, batches: [batch = new Uint32Array()] }: Chunk): Promise<Step[]> {
    const { manifest, request } = this
    request.signal?.throwIfAborted()
    if (this.steps === 0) this.resident = await this.parts.upload.copy(this.initialTensors())
    this.steps += 1
    const rows = this.inputs.fill(0, samples, batch, this.steps)
    fillBatch(this.batch, samples, batch)
    const outputs = await this.parts.step.run({ ...this.feeds, ...this.resident })
    for (const { name, output } of [...manifest.parameters, ...manifest.state]) {
      getTensor(this.resident, name).dispose()
      this.resident[name] = getTensor(outputs, output)
    }
    const loss = Number(getTensor(outputs, manifest.training.loss).data[0])
    if (!Number.isFinite(loss)) throw new TrainingDiverged(this.steps, `the loss is ${loss}`)
    return [{ rows, loss }]
  }

  async finish(): Promise<Float32Array<ArrayBuffer>> {
    const { memory = new BufferPool() } = this.request
    const copies = await this.parts.download.copy(this.resident)
    memory.begin()
    const parameters = memory.take(this.manifest.parameterCount)
    for (const { name, offset } of this.manifest.parameters)
      parameters.set(getTensor(copies, name).data as Float32Array, offset)
    checkFinite(this.manifest, parameters, this.steps)
    return parameters
  }

  release(): void {
    for (const each of Object.values(this.resident)) each.dispose()
    this.resident = {}
  }

  private initialTensors(): Tensors {
    const { manifest, request } = this
    const state = manifest.state.map(
      ({ name, shape, initial }) =>
        [name, tensor(new Float32Array(elementCount(shape)).fill(initial), shape)] as const,
    )
    return {
      ...parameterTensors(manifest, request.parameters, 'name'),
      ...Object.fromEntries(state),
      ...constantTensors(manifest, request.constants),
    }
  }
}
