// The first pass over recorded MQTT messages: decodes their readings, and finds their timestamps and quality flags.
import { isSparkplugTopic } from '#edge-agent/collector/payloads/sparkplug.ts'
import { matchesFilter } from '#edge-agent/collector/topic.ts'
import { formatClauses } from '#util/text/shorten.ts'
import { formatRemarks, note, type Remark, warn } from '../../decisions.ts'
import type { Request } from '../../settings.ts'
import { toFilter, withoutShare } from '../address.ts'
import { toStoredNumber } from '../sensor.ts'
import { BirthTracker, noteRequests } from './births.ts'
import { expandTopic, namesQuantities, type Traffic } from './devices.ts'
import { findQuality, type ProposedQuality } from './quality.ts'
import { type DecodedReading, decodeReadings, isValuePath } from './readings.ts'
import type { Recording } from './record.ts'
import { type Clock, findClock, groupByPath, type Values } from './roles.ts'

export interface Survey extends Omit<Traffic, 'group' | 'label'> {
  /** Every decoded reading. The inherited `readings` has only those that contain a number and match `expanded`. */
  readonly all: readonly DecodedReading[]
  /** The topic filter, split at `/`. Except in Sparkplug, `#` is expanded: `plant/#` may become `plant/+/heat`. */
  readonly expanded: readonly string[]
  readonly batch: string | undefined
  readonly clock: Clock
  readonly quality: ProposedQuality
  /** The warning about missing Sparkplug birth messages, if any. `remarks` includes it too. */
  readonly unborn: Remark | undefined
  /** The error message to use if the messages turn out to have no usable field. */
  readonly silence: string
  readonly remarks: readonly Remark[]
}

const NO_SHARE = note('topic', 'each node needs all messages of its machines', {
  choice: 'the sensor has no $share',
})

export function surveyMessages(topic: string, recording: Recording, request: Request): Survey {
  const { all, batch, omitted, early } = decodeReadings(recording.messages)
  const problems = [
    ...recording.problems,
    ...[...omitted].map(([reason, count]) => `${count} times, ${reason}`),
  ]
  const births = new BirthTracker()
  for (const message of recording.messages) births.take(message)
  const unborn = births.explain(topic, request.rebirth === true)
  const cause = unborn
    ? formatRemarks([unborn], 'warning')
    : [explainSilence(topic, recording.messages.length + problems.length)]
  const silence = `--data: ${[...cause, ...problems.slice(0, 5)].join('; ')}`
  const numeric = all.filter(({ values }) =>
    [...values.values()].some((value) => toStoredNumber(value) !== undefined),
  )
  if (numeric.length === 0) throw new Error(silence)
  const expanded = expandTopic(withoutShare(topic), numeric)
  const readings = selectByTopic(numeric, expanded)
  const context = groupByPath(readings, 'context')
  const clock = findClock(context, readings.length, request.given.settings.time?.timeZone)
  const quality = findQuality(context, readings.length, [request.label, ...(request.ignore ?? [])])
  const paths = new Set(groupByPath(readings, 'values').keys()).difference(
    new Set([...clock.paths, ...quality.paths]),
  )
  const others = numeric.length - readings.length
  const leftOut = { choice: 'they are left out' }
  const remarks = [
    topic !== withoutShare(topic) && NO_SHARE,
    problems.length > 0 && warn('messages', `not everything was read: ${formatClauses(problems, 5)}`),
    others > 0 &&
      warn('topic', `${others} readings have a topic of another depth than ${expanded.join('/')}`, leftOut),
    ...noteRequests(recording.requested ?? []),
    early > 0 &&
      note('births', `${early} Sparkplug messages cannot be read without an earlier birth`, leftOut),
    ...(unborn ? [unborn] : []),
    ...clock.remarks,
    ...quality.remarks,
  ].filter((remark) => typeof remark === 'object')
  const isUnnamed =
    areUnnamed(paths, context) &&
    ![...context.keys()].some((path) => namesQuantities(path, context, request.label))
  return {
    all,
    readings,
    expanded,
    batch,
    context,
    clock,
    quality,
    paths,
    isUnnamed,
    unborn,
    silence,
    remarks,
  }
}

export function selectByTopic(
  readings: readonly DecodedReading[],
  levels: readonly string[],
): DecodedReading[] {
  const filter = toFilter(levels.join('/'))
  return readings.filter(({ message }) => matchesFilter(filter, message.topic))
}

/** Whether all numbers are bare or have a generic key such as `value`. Text fields, such as a unit, are ignored. */
function areUnnamed(paths: ReadonlySet<string>, context: Values): boolean {
  const numeric = [...paths].filter(
    (path) => isValuePath(path) || toStoredNumber(context.get(path)?.[0]?.value) !== undefined,
  )
  return numeric.length > 0 && numeric.every(isValuePath)
}

/** Returns the error message for a recording without numbers. `heard` is 0 if nothing at all happened on the topic. */
function explainSilence(topic: string, heard: number): string {
  if (heard > 0) return `no message on ${topic} has a number that a collector can read`
  const quiet = isSparkplugTopic(withoutShare(topic))
    ? '. An edge node whose values do not change is silent: name it, as in spBv1.0/GROUP/+/NODE/#, and add --rebirth'
    : ''
  return `no message arrived on ${topic}; check the topic and that the login may read it, or raise --listen${quiet}`
}
