/* A single-session CPU training run. Holds parameters, optimizer state, random streams and per-call buffers. */
import { areFinite } from '#kernels/kernels.ts'

import { constantTensors } from './objective-constants.ts'
import { TrainingDiverged } from '../errors.ts'
import { sampleTensors, tensor, type Tensors } from './feeds.ts'
import { freeOutputCopies } from './free-copies.ts'
import type { LoadedGraph } from './loaded-graph.ts'
import type { TrainingManifest } from '../manifest.ts'
import { BufferPool } from './buffer-pool.ts'
import type { TrainRequest } from './requests.ts'
import { checkFinite, type Chunk, type Run, type Step } from './run.ts'
import { StepInputs } from './step-inputs.ts'
import { type Host, newTrainingState, type TrainingState } from './training-state.ts'

export class TrainingRun implements Run {
  steps = 0
  private readonly request: TrainRequest
  private readonly manifest: TrainingManifest
  private readonly session: LoadedGraph
  private readonly kernels: Host['kernels']
  private readonly inputs: StepInputs
  private readonly stepsInCall = BigInt64Array.of(1n)
  private readonly shared: Tensors
  private readonly state: TrainingState

  constructor(manifest: TrainingManifest, session: LoadedGraph, request: TrainRequest, host: Host) {
    this.request = request
    this.manifest = manifest
    this.session = session
    this.kernels = host.kernels
    this.inputs = new StepInputs(manifest, request)
    this.shared = this.sharedFeeds()
    const { parameters, learningRate, memory = new BufferPool() } = request
    this.state = newTrainingState({ manifest, parameters, learningRate, memory }, host)
  }

  async call({ samples, batches }: Chunk): Promise<Step[]> {
    this.request.signal?.throwIfAborted()
    const count = batches.length
    const rows = batches.map((batch, index) =>
      this.inputs.fill(index, samples, batch, this.steps + index + 1),
    )
    this.stepsInCall[0] = BigInt(count)
    const { loss } = this.manifest.training
    const { feeds, fetches } = this.state
    const all = { ...this.shared, ...sampleTensors(this.manifest, samples), ...feeds }
    const outputs = await this.session.run(all, { ...fetches, [loss]: null })
    this.state.advance(this.steps + count)
    const losses = outputs[loss]?.data
    freeOutputCopies(outputs, fetches)
    return rows.map((size, index) => {
      this.steps += 1
      const loss = Number(losses?.[index])
      if (!Number.isFinite(loss)) throw new TrainingDiverged(this.steps, `the loss is ${loss}`)
      return { rows: size, loss }
    })
  }

  finish(): Float32Array<ArrayBuffer> {
    const { parameters } = this.state
    const bytes = new Uint8Array(parameters.buffer, parameters.byteOffset, parameters.byteLength)
    // The search for the parameter's name can take as long as a few steps of a small model.
    if (!areFinite(this.kernels, bytes)) checkFinite(this.manifest, parameters, this.steps)
    return parameters
  }

  private sharedFeeds(): Tensors {
    const { manifest, request, inputs } = this
    return {
      ...constantTensors(manifest, request.constants),
      ...inputs.feeds,
      [manifest.rows]: tensor(inputs.rows, [manifest.stepsPerCall, manifest.batchSize]),
      ...(manifest.steps !== undefined && { [manifest.steps]: tensor(this.stepsInCall, []) }),
    }
  }
}
