// Test helpers: a recording logger, an isolated metrics registry, and polling with a timeout.

import { Registry } from 'prom-client'
import { createClock, type Clock } from '#util/clock.ts'
import { createKubeMetrics } from '../metrics.ts'
import type { KubeMetrics } from '../metrics.ts'
import type { Logger, Random } from '../types.ts'

export interface LogLine {
  level: 'debug' | 'info' | 'warn' | 'error'
  fields: object
  message: string
}

export interface Harness {
  clock: Clock
  random: Random
  log: Logger
  lines: LogLine[]
  registry: Registry
  metrics: KubeMetrics
}

export function createHarness(clock: Clock = realClock()): Harness {
  const registry = new Registry()
  const lines: LogLine[] = []
  const at = (level: LogLine['level']) => (fields: object, message: string) => {
    lines.push({ level, fields, message })
  }
  const log = { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
  return { clock, random: () => 0.5, log, lines, registry, metrics: createKubeMetrics(registry) }
}

function realClock(): Clock {
  return createClock({ now: Date.now, monotonic: () => performance.now() })
}

/** Polls the condition every 20 ms. `what` describes it in the timeout error. */
export async function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  timeoutMs = 90_000,
): Promise<void> {
  const startMs = performance.now()
  while (!(await condition())) {
    const waitedMs = performance.now() - startMs
    if (waitedMs > timeoutMs) throw new Error(`timed out after ${String(timeoutMs)} ms waiting for: ${what}`)
    // Most conditions call the API server, so a long wait asks less often.
    await new Promise((resolve) => setTimeout(resolve, Math.min(200, 20 + waitedMs / 5)))
  }
}
