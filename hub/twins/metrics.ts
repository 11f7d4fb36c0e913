// The metrics of the twins API. No label takes a value that a caller chooses.
import { Counter, Gauge, type Registry } from 'prom-client'

export interface TwinsApiMetrics {
  readonly requests: Counter<'route' | 'code'>
  readonly streams: Gauge
  readonly streamsEnded: Counter<'reason'>
  readonly snapshots: Counter<'cause'>
  readonly sentBytes: Counter
  readonly connectionsRefused: Counter
}

export function createTwinsApiMetrics(registry: Registry): TwinsApiMetrics {
  const registers = [registry]
  const counter = <Label extends string>(
    name: string,
    help: string,
    ...labelNames: Label[]
  ): Counter<Label> => new Counter({ name, help, labelNames, registers })
  return {
    requests: counter('tributary_hub_twins_requests_total', 'Requests to the twins API', 'route', 'code'),
    streams: new Gauge({ name: 'tributary_hub_twins_streams', help: 'Open streams of twins', registers }),
    streamsEnded: counter('tributary_hub_twins_ended_streams_total', 'Streams of twins that ended', 'reason'),
    snapshots: counter('tributary_hub_twins_snapshots_total', 'Snapshots that streams began', 'cause'),
    sentBytes: counter('tributary_hub_twins_sent_bytes_total', 'Bytes of pages and streams of twins'),
    connectionsRefused: counter(
      'tributary_hub_twins_refused_connections_total',
      'Connections to the twins API that were closed because of a limit',
    ),
  }
}
