// The gRPC Collection service: collectors stream their twins and the health of their sensors and actuators. The pod's
// token determines the node and the namespace. A collector may report only on profiles in that namespace.
import type { ServerDuplexStream } from '@grpc/grpc-js'
import { Gauge, type Registry } from 'prom-client'
import type {
  CollectionServer,
  CollectorReport,
  CollectorReportTaken,
  DatasetReport,
  TwinCredit,
} from '#federation/wire/generated/tributary.ts'
import { checkRelease } from '#federation/releases.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import type { CallContext } from '#federation/coordinator/server/grpc.ts'
import { requireNode } from '#federation/coordinator/server/identity.ts'
import type { HubMetrics } from '#federation/coordinator/server/metrics.ts'
import { handleStream, type Listener } from '#federation/coordinator/server/streams.ts'
import { validateCollectorReport } from '../fleet/collector-report.ts'
import type { Collectors, ProfileKey } from '../fleet/collectors.ts'
import { TwinStream, rejectTwins } from '../twins/store/stream.ts'
import type { Twins } from '../twins/store/twins.ts'
import {
  createDeletionCheck,
  createProfileLookup,
  type DeletionCheck,
  type ProfileLookupContext,
} from './profile-lookup.ts'

export interface CollectionContext extends CallContext, ProfileLookupContext {
  readonly collectors: Collectors
  readonly twins: Twins
  readonly metrics: HubMetrics
  /** Called when a profile's state has changed enough to notify the operator. */
  readonly onChange: (profile: ProfileKey) => void
}

type Call = ServerDuplexStream<CollectorReport, CollectorReportTaken>

export function createCollectionService(context: CollectionContext): CollectionServer {
  const isDeleted = createDeletionCheck(context)
  return {
    report: handleStream(context, (call: Call, identity) => {
      const { namespace, podName } = identity
      return new CollectorStream(
        context,
        call,
        { namespace, podName, node: requireNode(identity) },
        isDeleted,
      )
    }),
    findProfile: createProfileLookup(context),
  }
}

interface Sender {
  readonly namespace: string
  readonly node: string
  readonly podName: string | undefined
}

class CollectorStream implements Listener<CollectorReport> {
  readonly #context: CollectionContext
  readonly #call: Call
  readonly #from: Sender
  readonly #isDeleted: DeletionCheck
  readonly #openedMs: number
  #isOrphaned = false
  #profile: ProfileKey | undefined
  #twins: TwinStream | undefined

  constructor(context: CollectionContext, call: Call, from: Sender, isDeleted: DeletionCheck) {
    this.#context = context
    this.#call = call
    this.#from = from
    this.#isDeleted = isDeleted
    this.#openedMs = context.clock.now()
    context.metrics.streams.inc({ service: 'Collection' })
  }

  receive(message: CollectorReport): Promise<void> {
    // The code `unauthenticated` makes the collector call FindProfile, learn that its profile is gone, and stop.
    if (this.#isOrphaned)
      throw new RequestError('unauthenticated', 'ProfileGone', 'the DeviceProfile no longer exists')
    if (!message.twins) this.#report(message)
    else if (this.#twins) this.#twins.receive(message.twins)
    else throw rejectTwins('was sent without a credit')
    return Promise.resolve()
  }

  #report(message: CollectorReport): void {
    const report = validateCollectorReport(message)
    const { namespace, node } = this.#from
    const isFirst = this.#profile === undefined
    this.#profile ??= { namespace, uid: report.profile }
    if (this.#profile.uid !== report.profile) {
      const detail = `this stream belongs to profile ${this.#profile.uid}; open a new stream for ${report.profile}`
      throw new RequestError('invalid', 'OtherProfile', detail)
    }
    const hasChanged = this.#context.collectors.report(this.#profile, node, this, report)
    if (hasChanged) this.#context.onChange(this.#profile)
    // Not awaited, so that a slow API server does not delay the twins. If the check fails, the next report repeats it.
    this.#isDeleted(this.#profile, this.#openedMs)
      .then((isDeleted) => (this.#isOrphaned = isDeleted))
      .catch(() => {})
    if (isFirst) this.#call.write({})
    if (report.reporting && !checkRelease('collector', report.softwareVersion))
      this.#reportDatasets(this.#profile, report.reporting.datasets)
  }

  #reportDatasets(profile: ProfileKey, datasets: readonly DatasetReport[]): void {
    const grant = (twins: TwinCredit): void => void this.#call.write({ twins })
    this.#twins ??= new TwinStream(this.#context.twins, { ...this.#from, profile, grant }, datasets)
    if (this.#twins.report(datasets)) this.#context.onChange(profile)
  }

  close(): void {
    this.#twins?.close()
    this.#context.metrics.streams.dec({ service: 'Collection' })
    if (this.#profile && this.#context.collectors.disconnect(this.#profile, this.#from.node, this))
      this.#context.onChange(this.#profile)
  }
}

const BY_REASON = [
  { kind: 'skipped', name: 'tributary_hub_skipped_readings', what: 'Messages, readings and values dropped' },
  {
    kind: 'guessed',
    name: 'tributary_hub_guessed_readings',
    what: 'Readings and values stored with a guess',
  },
  { kind: 'ignored', name: 'tributary_hub_ignored_rows', what: 'Rows not acted on' },
] as const

export function registerCollectionMetrics(registry: Registry, collectors: Collectors): void {
  new Gauge({
    name: 'tributary_hub_collected_readings',
    help: 'Readings of the connected collectors since each of them started, by outcome',
    labelNames: ['outcome'],
    registers: [registry],
    collect() {
      for (const [outcome, count] of collectors.counts()) this.set({ outcome }, count)
    },
  })
  for (const { kind, name, what } of BY_REASON) {
    new Gauge({
      name,
      help: `${what} by the connected collectors since each of them started, by reason`,
      labelNames: ['reason'],
      registers: [registry],
      collect() {
        this.reset()
        for (const [reason, count] of Object.entries(collectors.reasons()[kind])) this.set({ reason }, count)
      },
    })
  }
}
