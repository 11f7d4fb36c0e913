// Reports to the hub every minute, and within seconds when a problem or fail-safe state changes or a sensor sees its
// first device. The same stream carries the twins. Collection continues while the hub is unreachable.
import type { Logger } from 'pino'

import { createHubClient } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import {
  CollectionClient,
  CollectorReport,
  type CollectorReportTaken,
} from '#federation/wire/generated/tributary.ts'
import { keepStreamOpen } from '#federation/wire/stream.ts'

import type { TwinSender } from './twins/sender.ts'

export interface ReportSource {
  readonly report: () => CollectorReport
  readonly twins?: TwinSender | undefined
}

export interface ReporterOptions extends ReportSource {
  readonly hub: HubEndpoint
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
}

const REPORT_MS = 60_000
/** How often to check for changes. This interval also limits the report rate when a problem flaps. */
const POLL_MS = 5_000

/** Runs until the signal aborts, then rejects with its reason. */
export async function runReporter(options: ReporterOptions): Promise<never> {
  const { hub, report, twins, log, random, signal } = options
  let send: (message: CollectorReport) => void = () => {}
  let lastSummary = ''
  let sentMs = 0
  const reportIfDue = () => {
    const message = report()
    const hasDevices = message.sensors.map(({ devices }) => devices > 0)
    const failSafes = message.actuators.map(({ failSafe }) => failSafe)
    const summary = JSON.stringify([
      hasDevices,
      failSafes,
      message.offers,
      message.reporting,
      ...[...message.sensors, ...message.actuators].map((each) => each.problemReason + each.problemMessage),
    ])
    if (summary === lastSummary && performance.now() - sentMs < REPORT_MS) return
    lastSummary = summary
    sentMs = performance.now()
    send(message)
  }
  const timer = setInterval(reportIfDue, POLL_MS)
  try {
    return await keepStreamOpen<CollectorReport, CollectorReportTaken>({
      open: () => {
        const client = createHubClient(CollectionClient, hub)
        return { call: client.report(), close: () => client.close() }
      },
      onOpen: (sendOnStream) => {
        send = sendOnStream
        lastSummary = ''
        reportIfDue()
      },
      onMessage: ({ twins: credit }) => {
        if (credit) twins?.takeCredit(credit, (batch) => send({ ...CollectorReport.create(), twins: batch }))
      },
      onRetry: (error, waitMs) => {
        twins?.disconnect()
        log.warn({ error: error.message, waitMs }, 'hub connection lost; retrying')
      },
      random,
      signal,
    })
  } finally {
    clearInterval(timer)
  }
}
