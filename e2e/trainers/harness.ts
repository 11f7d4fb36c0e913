// Tributary's side of the trainer protocol, for testing trainers: the hub's description of a model file, and the pod's
// engine on a real socket. The test plays the hub: it starts each task, and accepts each update.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'

import { checkoutFolder } from '#build/common/paths.ts'
import { openContainerEngine } from '#edge-agent/trainer/container/container-trainer.ts'
import type {
  EvaluateJob,
  EvaluateJobResult,
  ModelFiles,
  Trainer,
  TrainerProgress,
  TrainJob,
  TrainJobResult,
} from '#edge-agent/trainer/jobs.ts'
import { ClientState } from '#edge-agent/trainer/outbox/client-state.ts'
import type { TensorDescriptor } from '#federation/trainer/descriptor.ts'
import { TrainerSettings, type TrainerSettingsInput } from '#federation/trainer/settings.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { describeTensors } from '#hub/compiler/tensors/describe.ts'
import { readTensorFile } from '#hub/compiler/tensors/read.ts'
import { encodeSafetensors, type Tensor } from '#util/safetensors/file.ts'
import { type FloatDtype, writeFloats } from '#util/safetensors/floats.ts'
import { toBytes } from '#util/typed-arrays.ts'

export interface Trained extends TrainJobResult {
  /** The new global value of each parameter. */
  readonly tensors: Record<string, readonly number[]>
}

type Settings = Omit<TrainerSettingsInput, 'version'>

export function floats(
  name: string,
  values: readonly number[],
  shape = [values.length],
  dtype: FloatDtype = 'F32',
): Tensor {
  return { name, dtype, shape, data: writeFloats(dtype, Float32Array.from(values)) }
}

export class TrainerHarness implements AsyncDisposable {
  /** The shared directory. */
  readonly folder: string
  /** The data set's path. The test creates the file or directory. */
  readonly data: string
  readonly descriptor: TensorDescriptor
  readonly progress: TrainerProgress[] = []
  /** The output of all trainer processes. */
  log = ''
  /** The round of the next task. Each `train` completes one. */
  round = 1
  settings: Settings
  readonly #root: string
  readonly #state: ClientState
  readonly #children = new Set<ChildProcess>()
  #parameters: Float32Array
  #engine: { readonly trainer: Trainer<ModelFiles>; readonly stop: AbortController } | undefined
  #jobs: Promise<unknown>[] = []

  private constructor(
    root: string,
    descriptor: TensorDescriptor,
    parameters: Float32Array,
    settings: Settings,
  ) {
    this.#root = root
    this.folder = join(root, 'shared')
    this.data = join(root, 'data')
    this.descriptor = descriptor
    this.settings = settings
    this.#parameters = parameters
    this.#state = new ClientState(join(root, 'state'), 'campaign')
  }

  /** @param model a safetensors or ONNX file, or its tensors in order */
  static async start(
    model: Uint8Array | readonly Tensor[],
    settings: Settings = {},
  ): Promise<TrainerHarness> {
    const file =
      model instanceof Uint8Array
        ? model
        : encodeSafetensors(model, { names: JSON.stringify(model.map(({ name }) => name)) })
    const { runningState } = TrainerSettings.parse({ version: 1, ...settings })
    const { descriptor, parameters, constants } = describeTensors(readTensorFile(file), runningState)
    const root = await mkdtemp(join(tmpdir(), 'trainer-'))
    await writeFile(join(root, 'descriptor'), JSON.stringify(descriptor))
    await writeFile(join(root, 'constants'), encodeSafetensors(constants))
    const harness = new TrainerHarness(root, descriptor, parameters, {
      metrics: [{ name: 'loss', as: 'loss' }],
      ...settings,
    })
    await Promise.all([mkdir(harness.folder), harness.#state.open(), harness.#writeParameters()])
    await harness.listen()
    return harness
  }

  /** Starts Tributary's side. */
  async listen(): Promise<void> {
    const trainer = await openContainerEngine({
      folder: this.folder,
      node: 'edge-a',
      log: pino({ level: 'silent' }),
    })
    this.#engine = { trainer, stop: new AbortController() }
  }

  /** Stops Tributary's side, as a crash would. Open tasks reject. */
  async interrupt(): Promise<void> {
    await this.#engine?.trainer.close()
    this.#engine?.stop.abort(new Error('interrupted'))
    this.#engine = undefined
    await Promise.allSettled(this.#jobs.splice(0))
  }

  /** Starts a trainer, with tributary-fl on Python's path. Returns a function that kills it. */
  spawn(
    program: string,
    args: readonly string[],
    options: { cwd?: string; env?: Record<string, string> } = {},
  ): () => Promise<void> {
    const env = {
      TRIBUTARY_TRAINER: this.folder,
      TRIBUTARY_DATA: this.data,
      HOME: this.#root,
      PYTHONPATH: join(checkoutFolder, 'python/src'),
      PYTHONDONTWRITEBYTECODE: '1',
      ...options.env,
    }
    const child = spawn(program, args, {
      cwd: options.cwd ?? this.#root,
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (this.log += String(data)))
    this.#children.add(child)
    child.once('close', () => this.#children.delete(child))
    return async () => await this.#kill(child)
  }

  /** Runs a train task. The update must be encoded as Float32; it becomes the global model. */
  async train(changes: Partial<TrainJob<ModelFiles>> = {}, signal?: AbortSignal): Promise<Trained> {
    const result = await this.trainOnly(changes, signal)
    const update = new Float32Array(Uint8Array.from(await this.readUpdate()).buffer)
    this.#parameters = this.#parameters.map((value, index) => value + (update[index] ?? NaN))
    await this.accept(result)
    const entries = this.descriptor.parameters.map(({ name, offset, shape }) => {
      const length = shape.reduce((product, size) => product * size, 1)
      return [name, [...this.#parameters.subarray(offset, offset + length)]] as const
    })
    return { ...result, tensors: Object.fromEntries(entries) }
  }

  /** Runs a train task whose update is not accepted. */
  async trainOnly(
    changes: Partial<TrainJob<ModelFiles>> = {},
    signal?: AbortSignal,
  ): Promise<TrainJobResult> {
    const job: TrainJob<ModelFiles> = {
      ...(await this.#getCommonFields()),
      kind: 'train',
      round: this.round,
      epochs: 1,
      seed: 0,
      measureInitialLoss: false,
      serverControl: undefined,
      encoding: { transfer: '{}', seed: 0 },
      stateFolder: this.#state.folder,
      outputFolder: this.#root,
      outputName: 'update',
      ...changes,
    }
    return await this.#run(signal, async (trainer, stop) =>
      trainer.train(job, (each) => this.progress.push(each), stop),
    )
  }

  /** Commits the update's local state and starts the next round. */
  async accept({ state }: TrainJobResult): Promise<void> {
    await this.#state.commit(`round ${this.round}`, this.round, state)
    this.round += 1
    await this.#writeParameters()
  }

  async readUpdate(): Promise<Buffer> {
    return await readFile(join(this.#root, 'update'))
  }

  async evaluate(
    changes: Partial<EvaluateJob<ModelFiles>> = {},
    signal?: AbortSignal,
  ): Promise<EvaluateJobResult> {
    const job = { ...(await this.#getCommonFields()), kind: 'evaluate', ...changes } as const
    return await this.#run(signal, async (trainer, stop) => trainer.evaluate(job, stop))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#children].map(async (child) => await this.#kill(child)))
    await this.interrupt()
    await rm(this.#root, { recursive: true, force: true })
  }

  async #run<Result>(
    signal: AbortSignal | undefined,
    run: (trainer: Trainer<ModelFiles>, signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    if (!this.#engine) throw new Error('call listen() first')
    const { trainer, stop } = this.#engine
    const job = run(trainer, AbortSignal.any([stop.signal, ...(signal ? [signal] : [])]))
    this.#jobs.push(job)
    return await job
  }

  async #getCommonFields() {
    const settings = JSON.stringify({ version: 1, ...this.settings })
    return {
      graphs: { manifest: join(this.#root, 'descriptor'), base: join(this.#root, 'constants') },
      parameters: join(this.#root, `parameters-${this.round}`),
      state: await this.#state.vectors(),
      container: {
        settings,
        round: this.round,
        rounds: 5,
        epochs: 2,
        seed: 2 ** 40 + 7,
        deadlineSeconds: 600,
      },
      learningRate: 0.1,
      holdoutFraction: 0.2,
      holdoutSplit: HoldoutSplit.TAIL,
      campaignSeed: 0,
    }
  }

  async #writeParameters(): Promise<void> {
    await writeFile(join(this.#root, `parameters-${this.round}`), toBytes(this.#parameters))
  }

  async #kill(child: ChildProcess): Promise<void> {
    if (!this.#children.has(child)) return
    const closed = once(child, 'close')
    child.kill('SIGKILL')
    await closed
  }
}
