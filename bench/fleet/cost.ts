// Measures what the operator and the hub consume between two snapshots. CPU time and memory come from /proc, reconciles
// from the operator's metrics, and gRPC calls from the recording proxy.
import { readFileSync } from 'node:fs'
import type { Install, Part } from '#e2e/faults/idle/install.ts'
import { cpuSeconds } from '../processes.ts'
import type { Recorder } from './recorder.ts'

export interface Snapshot {
  readonly atMs: number
  readonly cpu: Readonly<Record<Part, number>>
  readonly passes: Reconciles
  readonly calls: number
  readonly failures: Readonly<Record<string, number>>
  readonly bytes: number
  readonly largestMessage: { readonly method: string; readonly bytes: number }
}

/** Number and total duration of reconciles, across all kinds. */
interface Reconciles {
  readonly count: number
  readonly seconds: number
}

export interface Cost {
  readonly seconds: number
  readonly cpu: Readonly<Record<Part, number>>
  readonly passes: Reconciles
  readonly calls: number
  readonly failures: Readonly<Record<string, number>>
  readonly megabytes: number
  readonly largestMessage: { readonly method: string; readonly bytes: number }
}

export async function takeSnapshot(install: Install, recorder: Recorder): Promise<Snapshot> {
  const passes = await fetchReconciles(install.healthPorts.operator)
  const { done, failures, bytes, largestMessage } = recorder.read()
  const cpu = { operator: cpuSeconds([install.pidOf('operator')]), hub: cpuSeconds([install.pidOf('hub')]) }
  return { atMs: Date.now(), cpu, passes, calls: done, failures, bytes, largestMessage }
}

export function diffSnapshots(before: Snapshot, after: Snapshot): Cost {
  const failures = Object.entries(after.failures).map(
    ([kind, count]) => [kind, count - (before.failures[kind] ?? 0)] as const,
  )
  return {
    seconds: (after.atMs - before.atMs) / 1000,
    cpu: { operator: after.cpu.operator - before.cpu.operator, hub: after.cpu.hub - before.cpu.hub },
    passes: {
      count: after.passes.count - before.passes.count,
      seconds: after.passes.seconds - before.passes.seconds,
    },
    calls: after.calls - before.calls,
    failures: Object.fromEntries(failures.filter(([, count]) => count > 0)),
    megabytes: (after.bytes - before.bytes) / 1e6,
    largestMessage: after.largestMessage,
  }
}

export function readPeakRssMb(pid: number): number {
  return readMegabytes(pid, 'VmHWM')
}

export function residentMegabytes(pid: number): number {
  return readMegabytes(pid, 'VmRSS')
}

function readMegabytes(pid: number, field: string): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  const kilobytes = new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1]
  return (Number(kilobytes ?? 0) * 1024) / 1e6
}

export function formatCost(cost: Cost): string {
  const { seconds, cpu, passes, calls, failures, megabytes, largestMessage } = cost
  const failed = Object.entries(failures).map(([kind, count]) => `${kind} × ${count}`)
  const mean = passes.count === 0 ? 0 : (1000 * passes.seconds) / passes.count
  return [
    `${seconds.toFixed(1)} s`,
    `CPU operator ${cpu.operator.toFixed(2)} s, hub ${cpu.hub.toFixed(2)} s`,
    `${passes.count} reconciles of ${mean.toFixed(0)} ms`,
    `${calls} calls, ${megabytes.toFixed(1)} MB, largest ${largestMessage.method} ${(largestMessage.bytes / 1024).toFixed(0)} KiB`,
    failed.length === 0 ? 'none failed' : `FAILED ${failed.join(', ')}`,
  ].join('; ')
}

async function fetchReconciles(healthPort: number): Promise<Reconciles> {
  const name = 'tributary_reconcile_duration_seconds'
  return {
    count: await fetchMetric(healthPort, `${name}_count`),
    seconds: await fetchMetric(healthPort, `${name}_sum`),
  }
}

/** Sums a metric over all its labels; returns 0 if it is absent. */
export async function fetchMetric(healthPort: number, name: string): Promise<number> {
  const metrics = await (await fetch(`http://127.0.0.1:${String(healthPort)}/metrics`)).text()
  return metrics
    .split('\n')
    .filter((line) => line.startsWith(`${name}{`) || line.startsWith(`${name} `))
    .reduce((total, line) => total + Number(line.slice(line.lastIndexOf(' '))), 0)
}
