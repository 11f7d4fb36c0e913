// Tells the owner about the model of an actuator, and what an acceptance would change. Pure.
import { formatList } from '#util/text/shorten.ts'
import { formatSections } from '../review/describe.ts'
import type { ModelShape, Objection, ServedVersions, VersionSummary } from './rules.ts'

const MAX_NAMES = 100

const formatNames = (names: readonly string[]): string =>
  names.length === 0
    ? 'none'
    : formatList(
        names.map((name) => JSON.stringify(name)),
        MAX_NAMES,
      )

const PARTS: Record<string, (shape: ModelShape) => string> = {
  Inputs: ({ takes }) => formatNames(takes),
  Columns: ({ columns }) => formatNames(columns),
  Window: ({ window: { rows = 1, maximumGapSeconds: gap } = {} }) =>
    `${rows} ${rows === 1 ? 'row' : 'rows'}${gap === undefined ? '' : `, at most ${gap} s apart`}`,
  Classes: ({ classes }) => formatNames(classes),
  Output: ({ output }) =>
    ({ Anomaly: 'an anomaly score', Forecast: 'a forecast', Plain: 'a class or a number' })[
      output ?? 'Plain'
    ],
}

export function askAboutShape(model: string, before: ModelShape, after: ModelShape): string[] {
  const parts = Object.entries(PARTS).map(([title, format]) => [
    title,
    format(before) === format(after)
      ? [format(after)]
      : [`before: ${format(before)}`, `now:    ${format(after)}`],
  ])
  return formatSections({
    Model: [`${model}: the center has changed what it takes or predicts`],
    ...(Object.fromEntries(parts) as Record<string, string[]>),
    Decision: ['Its actuators may obey it again. Check their thresholds and payloads in your profile first.'],
  })
}

/** @param commanding the version that drives the actuators until the owner decides */
export function askAboutVersion(
  model: string,
  { version, digest, created, metrics, participants }: VersionSummary,
  commanding: VersionSummary | undefined,
): string[] {
  const scores = Object.entries(metrics).map(([name, value]) => `${name} ${Number(value.toPrecision(4))}`)
  return formatSections({
    Model: [`${model}: version ${version} is to command your actuators`],
    File: [`${digest}, signed at ${created}`],
    Claims: [
      participants > 0
        ? `The center says that ${participants} nodes or sites have trained it, with ${formatList(scores, MAX_NAMES) || 'no metrics'}.`
        : 'The center says that no campaign has trained it.',
    ],
    Meanwhile: [
      commanding
        ? `Version ${commanding.version} keeps commanding.`
        : 'The actuators get only the fail-safe.',
    ],
    Decision: ['It applies to this file. A return to an earlier version needs a new decision.'],
  })
}

const OBJECTIONS: Record<Objection, string> = {
  NoShape: 'you have not accepted its columns, window and classes',
  OtherShape: 'its file declares other columns, rows or classes than its EdgeModel',
  NotAccepted: 'you have not accepted it',
  Personalized: 'it is served with personal parameters, which no acceptance covers',
}

/** Completes the sentence "model NAME …". `id` identifies the owner's decision about the active version. */
export function describeVersions(
  { active, waiting }: ServedVersions[string],
  {
    objection,
    id,
    isUnassigned,
  }: { objection: Objection | undefined; id: string | undefined; isUnassigned: boolean },
): string {
  if (!active) return 'has no version here, so its actuators get only the fail-safe'
  const which = waiting?.version === active.version ? 'another version' : 'version'
  return [
    `has version ${active.version}, which ${objection ? `may not command, because ${OBJECTIONS[objection]}` : 'may command'}`,
    waiting && `${which} ${waiting.version} is held back`,
    isUnassigned && 'the center no longer assigns it to this site',
    id && `version ${active.version} has the decision ${id}`,
  ]
    .filter(Boolean)
    .join('; ')
}
