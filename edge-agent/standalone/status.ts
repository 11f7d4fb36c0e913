// Shows how following the source goes, in the log and in metrics. A lasting failure is logged once.
import type { Logger } from 'pino'
import { Counter, Gauge, Registry } from 'prom-client'

import type { Offer } from './source.ts'

/** `check` asks the source for its version; `install` downloads, verifies and loads that version. */
export type Step = 'check' | 'install'

export interface Failure {
  readonly reason: string
  readonly message: string
}

export class Status {
  readonly registry = new Registry()
  readonly #log: Logger
  readonly #current = new Map<Step, Failure>()
  readonly #sequence = this.#createGauge(
    'sequence',
    'Sequence of the last accepted pointer; 0 if there is none.',
  )
  readonly #desired = this.#createGauge('desired_version', 'Version that the source offers; 0 if unknown.')
  readonly #failing = this.#createGauge('failing', '1 while the last attempt at a step has failed.', [
    'step',
    'reason',
  ])
  readonly #failures = new Counter({
    name: 'tributary_serve_failures_total',
    help: 'Failed attempts to check the source or to install its version.',
    labelNames: ['step', 'reason'],
    registers: [this.registry],
  })

  constructor(log: Logger) {
    this.#log = log
  }

  recordOffer({ version, sequence }: Offer): void {
    this.#desired.set(version)
    this.#sequence.set(sequence ?? 0)
    this.#log.info({ version, sequence }, 'desired version changed')
  }

  recordFailure(step: Step, failure: Failure): void {
    const { reason, message } = failure
    const before = this.#current.get(step)
    if (before) this.#failing.remove({ step, reason: before.reason })
    this.#current.set(step, failure)
    this.#failing.set({ step, reason }, 1)
    this.#failures.inc({ step, reason })
    // The installer logs its own rejections.
    if (step === 'check' && before?.message !== message)
      this.#log.error({ reason, detail: message }, 'failed to check the source; the served version stays')
  }

  recordSuccess(step: Step): void {
    const before = this.#current.get(step)
    if (!before) return
    this.#current.delete(step)
    this.#failing.remove({ step, reason: before.reason })
    this.#log.info({ step, reason: before.reason }, 'recovered')
  }

  #createGauge(name: string, help: string, labelNames: string[] = []): Gauge {
    return new Gauge({ name: `tributary_serve_${name}`, help, labelNames, registers: [this.registry] })
  }
}
