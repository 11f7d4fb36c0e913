// The hub's Prometheus metrics. No label takes a value that a participant chooses.
import { performance } from 'node:perf_hooks'
import { Counter, Gauge, Histogram, type Registry } from 'prom-client'

export interface HubMetrics {
  readonly uploadsEnded: Counter<'outcome'>
  readonly bytesReceived: Counter
  readonly bytesSent: Counter
  readonly roundsEnded: Counter<'outcome'>
  readonly mergeSeconds: Histogram
  /** Observed for each stage when a round completes. */
  readonly roundSeconds: Histogram<'stage'>
  readonly streams: Gauge<'service'>
  readonly connections: Gauge
  readonly connectionsRefused: Counter<'reason'>
  readonly openRounds: Gauge<'phase'>
}

/** @param countPhases called on each scrape */
export function hubMetrics(registry: Registry, countPhases: () => ReadonlyMap<string, number>): HubMetrics {
  const registers = [registry]
  registerEventLoopMetric(registers)
  const metrics = {
    uploadsEnded: new Counter({
      name: 'tributary_hub_uploads_total',
      help: 'Upload requests by outcome',
      labelNames: ['outcome'],
      registers,
    }),
    bytesReceived: new Counter({
      name: 'tributary_hub_received_bytes_total',
      help: 'Bytes of updates received',
      registers,
    }),
    bytesSent: new Counter({
      name: 'tributary_hub_sent_bytes_total',
      help: 'Bytes of blobs sent',
      registers,
    }),
    roundsEnded: new Counter({
      name: 'tributary_hub_rounds_total',
      help: 'Finished round attempts by outcome: done, or short of the quorum',
      labelNames: ['outcome'],
      registers,
    }),
    mergeSeconds: new Histogram({
      name: 'tributary_hub_merge_seconds',
      help: 'Time to merge the updates of a round',
      buckets: [0.01, 0.05, 0.25, 1, 5, 20, 60, 300],
      registers,
    }),
    roundSeconds: new Histogram({
      name: 'tributary_hub_round_seconds',
      help: 'Duration of the stages of completed rounds: collecting (the last attempt), merging, evaluating',
      labelNames: ['stage'],
      buckets: [0.25, 1, 5, 15, 60, 180, 600, 1800, 7200],
      registers,
    }),
    streams: new Gauge({
      name: 'tributary_hub_streams',
      help: 'Open gRPC streams',
      labelNames: ['service'],
      registers,
    }),
    connectionsRefused: new Counter({
      name: 'tributary_hub_connections_refused_total',
      help: 'Calls, requests and connections rejected because no slot was free or the connection queue was full',
      labelNames: ['reason'],
      registers,
    }),
    connections: new Gauge({
      name: 'tributary_hub_connections',
      help: 'Open connections from nodes and the operator',
      registers,
    }),
    openRounds: new Gauge({
      name: 'tributary_hub_open_rounds',
      help: 'Current rounds by phase',
      labelNames: ['phase'],
      registers,
      collect() {
        this.reset()
        for (const [phase, count] of countPhases()) this.set({ phase }, count)
      },
    }),
  }
  // Prometheus would miss the first increase of a series that appears only then.
  for (const outcome of ['done', 'short']) metrics.roundsEnded.inc({ outcome }, 0)
  for (const reason of ['full', 'crowded']) metrics.connectionsRefused.inc({ reason }, 0)
  return metrics
}

/** CPU time would not do: it includes the threads that merge, and excludes the time that the process is throttled. */
function registerEventLoopMetric(registers: Registry[]): void {
  new Counter({
    name: 'tributary_hub_event_loop_busy_seconds_total',
    help: 'Time that the event loop was not idle',
    registers,
    collect() {
      this.reset()
      this.inc(Math.max(0, performance.eventLoopUtilization().active) / 1000)
    },
  })
}

interface TimedRound {
  readonly attempt: { readonly openedMs: number }
  readonly commit: { readonly closedMs: number } | undefined
  readonly result: { readonly mergedMs: number } | undefined
}

export function observeRound(
  { roundSeconds }: Pick<HubMetrics, 'roundSeconds'>,
  { attempt, commit, result }: TimedRound,
  closedMs: number,
): void {
  const observe = (stage: string, fromMs: number | undefined, toMs: number | undefined): void => {
    if (fromMs !== undefined && toMs !== undefined)
      roundSeconds.observe({ stage }, Math.max(0, toMs - fromMs) / 1000)
  }
  observe('collecting', attempt.openedMs, commit?.closedMs)
  observe('merging', commit?.closedMs, result?.mergedMs)
  observe('evaluating', result?.mergedMs, closedMs)
}
