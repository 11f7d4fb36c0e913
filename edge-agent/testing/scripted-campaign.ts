// A scripted campaign for testing training pods. A test hub serves a small compiled model, and the test sends the hub's
// assignments on a stream. This file also generates CSV rows that fit the model.
import { readFileSync } from 'node:fs'

import type { ServerDuplexStream, ServiceError } from '@grpc/grpc-js'

import {
  type CompiledModel,
  type Objective,
  type Personalization,
  compilePersonalized,
  readModel,
} from '#training/index.ts'
import {
  type Assignment,
  type EvaluateAssignment,
  HoldoutSplit,
  type LocalTraining,
  type ParticipantMessage,
  type ParticipationServer,
  type TrainAssignment,
} from '#federation/wire/generated/tributary.ts'
import type { TestCertificate } from '#federation/wire/testing/certificate.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'

export const LOCAL: LocalTraining = {
  epochs: 2,
  learningRate: 0.05,
  seed: 42,
  holdoutFraction: 0.25,
  holdoutSplit: HoldoutSplit.TAIL,
}

type Stream = ServerDuplexStream<ParticipantMessage, Assignment>

export class ScriptedCampaign {
  readonly hub: TestHub
  readonly messages: ParticipantMessage[] = []
  readonly compiled: CompiledModel
  readonly train: TrainAssignment
  streams = 0
  /** If set, every new stream fails with this error. */
  streamError: Partial<ServiceError> | undefined
  #stream: Stream | undefined
  #assignment: Assignment = { kind: { $case: 'idle', value: { reason: 'WaitingForRound' } } }

  private constructor(hub: TestHub, compiled: CompiledModel) {
    this.hub = hub
    this.compiled = compiled
    this.train = {
      round: 1,
      graphs: {
        manifest: hub.addBlob(Buffer.from(JSON.stringify(compiled.manifest))),
        trainingStep: hub.addBlob(compiled.trainingStep),
        evaluation: hub.addBlob(compiled.evaluation),
      },
      parameters: hub.addBlob(compiled.initialParameters),
      training: LOCAL,
      deadlineUnixMs: 1000,
      serverControl: undefined,
      measureInitialLoss: false,
      transfer: '{}',
      deltas: [],
    }
  }

  /**
   * `personalization` supports only LocalParameters: Ditto's graphs are not sent.
   * @param threads training threads of the pod; with several, each batch is split among them
   * @param tls certificate with which this server acts as an edge controller
   */
  static async start(
    objective: Objective = { type: 'Plain' },
    personalization?: Personalization,
    tls?: TestCertificate,
    threads = 1,
  ): Promise<ScriptedCampaign> {
    const file = new URL('../../libraries/training/testdata/regression.onnx', import.meta.url)
    const configuration = {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD' },
      batchSize: 8,
      threads,
      ...(threads > 1 && { update: 'Host' as const }),
    } as const
    const model = readModel(readFileSync(file))
    const { shared: compiled } = await compilePersonalized(
      model,
      { ...configuration, objective },
      personalization,
    )
    const late: { campaign?: ScriptedCampaign } = {}
    const participation: ParticipationServer = { participate: (stream) => late.campaign?.accept(stream) }
    late.campaign = new ScriptedCampaign(await TestHub.start({ participation }, tls), compiled)
    return late.campaign
  }

  /** Sends the assignment now. Every later stream also receives it as its first message. */
  assign(assignment: Assignment): void {
    this.#assignment = assignment
    this.#stream?.write(assignment)
  }

  /** Tells the pods to use another ScriptedCampaign as their edge controller. */
  introduce(controller: ScriptedCampaign, epoch = 1): void {
    this.assign({ kind: { $case: 'parent', value: controller.hub.parent('north', epoch) } })
  }

  assignTraining(changes: Partial<TrainAssignment> = {}): void {
    this.assign({ kind: { $case: 'train', value: { ...this.train, ...changes } } })
  }

  assignEvaluation(changes: Partial<EvaluateAssignment> = {}): void {
    this.assign({ kind: { $case: 'evaluate', value: { ...this.train, ...changes } } })
  }

  finish(): void {
    this.assign({ kind: { $case: 'finished', value: { reason: 'Completed' } } })
  }

  received(kind: 'hello' | 'progress' | 'evaluation' | 'failure'): unknown[] {
    return this.messages.flatMap((message) => (message.kind?.$case === kind ? [message.kind.value] : []))
  }

  // eslint-disable-next-line no-unused-private-class-members -- the server that is started above calls it
  private accept(stream: Stream): void {
    this.streams += 1
    if (this.streamError) {
      stream.emit('error', this.streamError)
      return
    }
    this.#stream = stream
    stream.on('data', (message: ParticipantMessage) => this.messages.push(message))
    stream.on('error', () => {})
    stream.on('end', () => {
      stream.end()
    })
    stream.write(this.#assignment)
  }
}

/** CSV rows that fit the campaign's model: four features and the labels `target` and `other`. */
export function rowsAsCsv(rows: number): string {
  const lines = ['a,b,target,c,d,other']
  for (let row = 0; row < rows; row++) {
    const [a, b, c, d] = [row % 3, row % 5, row % 7, row % 2].map((value) => value / 10)
    lines.push([a, b, a! - b!, c, d, c! + d!].join(','))
  }
  return lines.join('\n')
}
