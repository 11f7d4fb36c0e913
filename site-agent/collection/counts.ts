// Formats the collector's report for the owner. The text may contain addresses, so the center never gets it. Pure.
import { NOT_ADMITTED } from '#edge-agent/collector/problems.ts'
import type { CollectorReport, SensorReport } from '#federation/wire/generated/tributary.ts'
import { countOf } from '#util/text/count.ts'

export function listCounts({ sensors, actuators }: CollectorReport): string[] {
  return [
    ...sensors.map(describeSensor),
    ...actuators.map(({ name, sent, failSafe, ignored }) =>
      [
        `actuator ${name} has sent ${countOf(sent, 'command')} since the collector started`,
        `${countOf(failSafe, 'device')} in fail-safe`,
        ...formatReasons({ 'ignored rows': ignored }),
      ].join('; '),
    ),
  ]
}

function describeSensor(sensor: SensorReport): string {
  const { name, rows, devices, lastReadingUnixMs, skipped, guessed } = sensor
  const { refused, late, dropped, gaps = 0, clockSteps = 0 } = sensor
  return [
    `sensor ${name} has stored ${countOf(rows, 'row')} since the collector started`,
    countOf(devices, 'recent device'),
    ...(lastReadingUnixMs > 0 ? [`last reading at ${new Date(lastReadingUnixMs).toISOString()}`] : []),
    ...formatReasons({ lost: { refused, late, dropped }, skipped, guessed, breaks: { gaps, clockSteps } }),
  ].join('; ')
}

function formatReasons(groups: Record<string, Record<string, number>>): string[] {
  return Object.entries(groups).flatMap(([title, counts]) => {
    const listed = Object.entries(counts).flatMap(([reason, count]) =>
      count > 0 ? `${reason} ${count}` : [],
    )
    return listed.length > 0 ? `${title}: ${listed.join(', ')}` : []
  })
}

export function listCollectorProblems({ sensors, actuators }: CollectorReport): string[] {
  const describe = (
    kind: string,
    { name, problemReason, problemMessage }: CollectorReport['actuators' | 'sensors'][number],
  ) => (problemReason ? `${kind} ${name}: ${problemReason}: ${problemMessage}` : [])
  const own = sensors.flatMap((sensor) => describe('sensor', sensor))
  const isSilent = own.length === 0 && sensors.every(({ devices }) => devices === 0)
  return [
    ...own,
    ...(isSilent
      ? [
          'no device has sent readings recently; check that the devices use the topics or nodes of the profile',
        ]
      : []),
    // Skip NOT_ADMITTED (the model may not drive the actuator), because the site already reports it with the reason.
    ...actuators.flatMap((each) => (each.problemReason === NOT_ADMITTED ? [] : describe('actuator', each))),
  ]
}
