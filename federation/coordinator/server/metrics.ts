// The hub's Prometheus metrics. No label takes a value that a participant chooses.
import { Counter, Gauge, Histogram, type Registry } from 'prom-client'

export interface HubMetrics {
  readonly uploadsEnded: Counter<'outcome'>
  readonly bytesReceived: Counter
  readonly bytesSent: Counter
  readonly roundsEnded: Counter<'outcome'>
  readonly mergeSeconds: Histogram
  readonly streams: Gauge<'service'>
  readonly connections: Gauge
  readonly connectionsRefused: Counter<'reason'>
  readonly openRounds: Gauge<'phase'>
  readonly roundsByPhase: Gauge<'phase'>
}

/** @param countPhases called on each scrape */
export function hubMetrics(registry: Registry, countPhases: () => ReadonlyMap<string, number>): HubMetrics {
  const registers = [registry]
  const byPhase = (name: string, help: string): Gauge<'phase'> =>
    new Gauge({
      name,
      help,
      labelNames: ['phase'],
      registers,
      collect() {
        this.reset()
        for (const [phase, count] of countPhases()) this.set({ phase }, count)
      },
    })
  return {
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
    streams: new Gauge({
      name: 'tributary_hub_streams',
      help: 'Open gRPC streams',
      labelNames: ['service'],
      registers,
    }),
    ...connectionMetrics(registers),
    openRounds: byPhase('tributary_hub_open_rounds', 'Current rounds by phase'),
    roundsByPhase: byPhase(
      'tributary_hub_rounds',
      'Same as tributary_hub_open_rounds. Deprecated: in OpenMetrics its name collides with tributary_hub_rounds_total',
    ),
  }
}

function connectionMetrics(registers: Registry[]): Pick<HubMetrics, 'connections' | 'connectionsRefused'> {
  return {
    connections: new Gauge({
      name: 'tributary_hub_connections',
      help: 'Open connections from nodes and the operator',
      registers,
    }),
    connectionsRefused: new Counter({
      name: 'tributary_hub_connections_refused_total',
      help: 'Calls, requests and connections rejected because no slot was free or the connection queue was full',
      labelNames: ['reason'],
      registers,
    }),
  }
}
