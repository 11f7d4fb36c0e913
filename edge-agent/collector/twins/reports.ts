// Runs the reports of a DeviceProfile's data sets.
import type { ReportingReport } from '#federation/wire/generated/tributary.ts'

import type { Predictors } from '../predictions/predictors.ts'
import { ReportLoop, type StateSource } from './report-loop.ts'
import { TwinSender } from './sender.ts'
import type { ReportingSettings } from './settings.ts'

export interface ReportsOptions {
  readonly predictors: Predictors
  readonly findActuator: (name: string) => StateSource | undefined
  /** Monotonic milliseconds. */
  readonly clock: () => number
}

export class Reports {
  readonly sender: TwinSender
  readonly #loops: readonly ReportLoop[]

  constructor(
    { reports, bytesPerSecond }: ReportingSettings,
    { predictors, findActuator, clock }: ReportsOptions,
  ) {
    this.#loops = reports.flatMap((report) => {
      const predictor = predictors.open(report)
      const actuators = report.actuators.flatMap((name) => findActuator(name) ?? [])
      return predictor ? [new ReportLoop(report, predictor, actuators)] : []
    })
    this.sender = new TwinSender({ loops: this.#loops, bytesPerSecond, clock })
  }

  report(): ReportingReport {
    return { datasets: this.#loops.map((loop) => loop.report()) }
  }

  /** Call several times a second. */
  tick(): void {
    for (const loop of this.#loops) loop.tick()
    this.sender.flush()
  }
}
