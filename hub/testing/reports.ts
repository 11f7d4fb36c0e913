// A default collector report that tests can override.
import { RELEASE } from '#federation/releases.ts'
import { CollectorReport, SensorReport } from '#federation/wire/generated/tributary.ts'

export const PROFILE = 'f0000000-0000-4000-8000-0000000000d1'

/** Builds the report of a collector with one sensor. */
export function collectorReport(
  sensor: Partial<SensorReport> = {},
  changes: Partial<CollectorReport> = {},
): CollectorReport {
  const sensors = [SensorReport.fromPartial({ name: 'segments', ...sensor })]
  return CollectorReport.fromPartial({ profile: PROFILE, softwareVersion: RELEASE, sensors, ...changes })
}
