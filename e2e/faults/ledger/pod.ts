/*
 * A simulated training pod with the real participant, uplink and failover code. The caller supplies the training step.
 */
import { mkdir } from 'node:fs/promises'
import { pino } from 'pino'
import { RELEASE } from '#federation/releases.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { Work } from '#edge-agent/trainer/participant/assignments.ts'
import { JsonFile } from '#util/json-file.ts'
import { Participant } from '#edge-agent/trainer/participant/participant.ts'
import { Uplink } from '#edge-agent/trainer/uplink/uplink.ts'
import { ParentRecord } from '#edge-agent/trainer/state-files.ts'
import type { BackoffOptions } from '#util/backoff.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import type { ParticipantMessage, TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { HubHttp, type HubRequest } from '#federation/wire/transfer/http.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import type { Parent } from './delivery.ts'

export interface PodOptions {
  readonly hub: HubEndpoint
  /** Directory in which the pod records its current server (the hub or an edge controller). */
  readonly folder: string
  readonly nameOf: (endpoint: HubEndpoint) => string
  /** Uploads the update, or returns the reason why the node cannot train. */
  readonly train: (
    assignment: TrainAssignment,
    way: PodConnections,
    signal: AbortSignal,
  ) => Promise<string | undefined>
  /** Awaited before an evaluation result is sent. */
  readonly evaluate?: (signal: AbortSignal) => Promise<unknown>
  readonly random: () => number
  /** Backoff for reconnecting the stream. */
  readonly backoff: BackoffOptions
  /** Speed-up of the clock that drives the failover timeout. */
  readonly clockSpeed: number
  readonly signal: AbortSignal
}

export interface PodConnections {
  /** The pod's real uplink, which follows failovers. */
  readonly parent: Parent
  /** Opens a separate connection to the current upstream server. It does not follow failovers. */
  readonly aside: () => Parent & { readonly close: () => void }
}

/** Runs the pod until `signal` is aborted. */
export async function runPod(options: PodOptions): Promise<void> {
  const { hub, folder, nameOf, random, backoff, clockSpeed, signal } = options
  const log = pino({ level: 'silent' })
  await mkdir(folder, { recursive: true })
  const stateFile = new JsonFile(folder, 'parent.json', ParentRecord, log)
  let currentEndpoint = hub
  let answeredBy = ''
  const connect = (endpoint: HubEndpoint): HubHttp => {
    currentEndpoint = endpoint
    return new ObservedHttp(endpoint, () => (answeredBy = nameOf(endpoint)))
  }
  const now = (): number => performance.now() * clockSpeed
  const uplink = await Uplink.open({ hub, connect, stateFile, log, random, now, backoff })
  const way: PodConnections = {
    parent: {
      http: uplink,
      get answeredBy() {
        return answeredBy
      },
    },
    aside: () => openConnection(currentEndpoint, nameOf),
  }
  let newest = 0
  const participant = new Participant(async (work, _key, ended) => {
    newest = Math.max(newest, work.value.round)
    return await handleAssignment(options, { work, way }, ended)
  }, log)
  const listener = {
    hello: () => {
      const round = participant.trainingRound ?? newest
      return { campaign: CAMPAIGN, softwareVersion: RELEASE, round }
    },
    attachStream: participant.attachStream.bind(participant),
    receive: participant.receive.bind(participant),
    settled: () => undefined,
    wanted: () => undefined,
  }
  await uplink.follow(listener, signal).catch((error: unknown) => {
    if (!signal.aborted) throw error
  })
  participant.stop('test finished')
  await stateFile.flush()
}

export function openConnection(
  endpoint: HubEndpoint,
  nameOf: PodOptions['nameOf'],
): Parent & { readonly close: () => void } {
  const http = new HubHttp(endpoint)
  return { http, answeredBy: nameOf(endpoint), close: () => http.destroy() }
}

async function handleAssignment(
  { train, evaluate }: PodOptions,
  { work, way }: { work: Work; way: PodConnections },
  signal: AbortSignal,
): Promise<ParticipantMessage | undefined> {
  if (work.kind === 'train') {
    const reason = await train(work.value, way, signal)
    if (reason !== undefined) throw new TrainingFailure('DatasetUnreadable', reason)
    return undefined
  }
  if (work.kind !== 'evaluate') throw new Error(`unreachable: this campaign has no ${work.kind} step`)
  await evaluate?.(signal)
  const { round, parameters } = work.value
  const value = { round, parametersDigest: parameters?.digest ?? '', samples: 1, metrics: { loss: 0.5 } }
  return { kind: { $case: 'evaluation', value } }
}

class ObservedHttp extends HubHttp {
  readonly #onAnswer: () => void

  constructor(endpoint: HubEndpoint, onAnswer: () => void) {
    super(endpoint)
    this.#onAnswer = onAnswer
  }

  override async send(request: HubRequest): ReturnType<HubHttp['send']> {
    const response = await super.send(request)
    this.#onAnswer()
    return response
  }
}
