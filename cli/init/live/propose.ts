// Proposes the manifests that collect a sensor's readings and train on them. It does no I/O.
import { toId } from '#data-readers/windows/group-spelling.ts'
import { getErrorMessage } from '#util/errors.ts'
import { explainSubject, toRole } from '../columns/list-roles.ts'
import { readModelPorts } from '../columns/match-model.ts'
import { getQuantile } from '../columns/order.ts'
import { formatCells, type Profile } from '../columns/profile.ts'
import { proposeForColumns } from '../columns/propose.ts'
import { profileTables, type RowSource } from '../columns/source.ts'
import { describeClasses, findColumn } from '../columns/target.ts'
import { type Decision, explain, type FieldPath, formatRemarks, note, set, warn } from '../decisions.ts'
import { countEvents, type EventLog, listIds, matchMachines } from '../events/log.ts'
import { proposeEvents, toEventTarget } from '../events/propose.ts'
import { warnOfUnknown } from '../events/report.ts'
import { type Draft, extend, type Proposal } from '../proposal.ts'
import { Question } from '../question.ts'
import type { Request } from '../settings.ts'
import { proposeActuator } from './actuator.ts'
import type { Endpoint } from './address.ts'
import type { ProposedSensor } from './sensor.ts'
import { DEVICE, encodeWords, TIME, toTables } from './table.ts'

/** The training settings suit this many samples on each node. */
export const SAMPLES = 1000
const YEAR_SECONDS = 31_536_000
const MAX_START_DEADLINE_SECONDS = 2_592_000

export interface Live {
  readonly endpoint: Endpoint
  readonly observed: ProposedSensor
  readonly source: RowSource
  readonly log: EventLog | undefined
}

export function profileRows(observed: ProposedSensor): RowSource {
  const source = profileTables({ nodes: toTables(observed), location: {} })
  const counts = new Set(observed.fields.flatMap(({ isCount, property }) => (isCount ? property.name : [])))
  const columns = source.columns.map((column) => ({ ...column, isCount: counts.has(column.name) }))
  return { ...source, columns, isExcerpt: true }
}

export function proposeForSensor(name: string, live: Live, request: Request, model?: Uint8Array): Proposal {
  const rows = new Map([...live.source.nodes.keys()].map((node) => [node, SAMPLES]))
  return extend(
    { ...proposeModel(name, live, request, model), rows },
    () => proposeLog(name, live, request),
    (draft) => proposeCollection(name, draft, live, request),
    (draft) => proposeExample(name, draft, live),
  )
}

/** Finds the column that an option such as `--label` names, either by its property name or by its field's path. */
function findProperty({ observed, source: { columns } }: Live, flag: string, text: string): Profile {
  const { name = text } = observed.fields.find(({ property }) => property.field === text)?.property ?? {}
  return findColumn(
    flag,
    name,
    columns.filter((column) => column.name !== TIME && column.name !== DEVICE),
  )
}

/** Whether the label is a 0/1 flag. We then assume both classes, because a short recording may contain no fault. */
const isFlag = ({ values }: Profile, { task = 'classification', horizon }: Request): boolean =>
  task === 'classification' &&
  horizon === undefined &&
  [...values.keys()].every((text) => text === '0' || text === '1')

function proposeModel(
  name: string,
  live: Live,
  { group: _group, ...request }: Request,
  model: Uint8Array | undefined,
): Proposal {
  const { source, observed, log } = live
  const label = findLabel(live, request)
  const flag = label && isFlag(label, request) ? label : undefined
  const rename = (list: 'ignore' | 'category' | 'number'): string[] =>
    request[list]?.map((text) => findProperty(live, `--${list}`, text).name) ?? []
  const ignore = rename('ignore')
  if (label && ignore.includes(label.name))
    throw new Error(`--ignore names the label ${label.name}; remove it there`)
  const { calendar } = request.given.settings
  const given = { ...request.given, settings: { calendar, time: { column: TIME }, groupBy: [DEVICE] } }
  const target = flag
    ? { ...describeClasses(flag.name, ['0', '1']), isUncounted: true }
    : log && toEventTarget(name, log)
  const decisions = [...observed.remarks, ...describeFlag(flag)]
  try {
    return proposeForColumns(
      { ...source, columns: source.columns.filter((column) => column !== flag), target, decisions },
      {
        ...request,
        label: flag ? undefined : label?.name,
        ignore,
        category: rename('category'),
        number: rename('number'),
        given,
      },
      model && readModelPorts(model),
    )
  } catch (error) {
    if (error instanceof Question) throw error
    throw new Error(withHints(getErrorMessage(error), observed), { cause: error })
  }
}

function describeFlag(flag: Profile | undefined): Decision[] {
  if (!flag) return []
  const role = toRole(flag.name, {
    choice: 'label',
    evidence: 'a flag, with the classes 0 and 1',
    flag: '--task',
  })
  const unchanged = warn(flag.name, `${flag.name} did not change while init listened`, {
    choice: 'its classes 0 and 1 are a guess',
  })
  return flag.values.size > 1 ? [role] : [role, unchanged]
}

export function withHints(problem: string, observed: ProposedSensor): string {
  const remarks = (['note', 'warning'] as const)
    .flatMap((kind) => formatRemarks(observed.remarks, kind))
    .map((text) => `Warning: ${text}`)
  return [problem, 'If a value or a machine was missing or did not change, raise --listen', ...remarks].join(
    '. ',
  )
}

/** Without `--draft`, rejects a label that mixes numbers and words, as the collector would drop words like FAULT. */
function findLabel(live: Live, { label, draft }: Request): Profile | undefined {
  const found = label === undefined ? undefined : findProperty(live, '--label', label)
  const { strayWords = [] } = live.observed.fields.find(({ property }) => property.name === found?.name) ?? {}
  if (strayWords.length === 0 || draft) return found
  throw new Error(
    `--label ${label}: it has both numbers and words such as ${formatCells(strayWords)}; add --draft, and map each word to a number in the property's values`,
  )
}

function proposeLog(name: string, { log, observed, source }: Live, { given }: Request): Decision[] {
  if (!log) return []
  const machines = matchMachines(
    log,
    source.columns.filter((column) => observed.hasDevices && column.name === DEVICE),
  )
  const ids = listIds(machines.readings)
  const evidence = `${countEvents(machines.log, ids)} of the log's ${countEvents(machines.log)} events are of machines that init heard. None has readings yet: only events after collecting begins give labels`
  return [
    ...proposeEvents(name, log, { machines: machines.log.name, timeZone: given.settings.time?.timeZone }),
    note('events', evidence, { choice: 'keep the file up to date' }),
    ...warnOfUnknown([...machines.log.values.keys()].filter((text) => !ids.has(toId([text])))),
  ]
}

function proposeCollection(
  name: string,
  draft: Draft,
  live: Live,
  { given, ignore = [] }: Request,
): Decision[] {
  const { observed, endpoint, log } = live
  const ignored = new Set(ignore.map((text) => findProperty(live, '--ignore', text).name))
  const { decisions, properties } = encodeWords(
    draft.model,
    observed.fields.map(({ property }) => property).filter((each) => !ignored.has(each.name)),
    observed.sensor.fields.stepSeconds !== undefined,
  )
  const { mqtt, opcua, stepSeconds, ...others } = observed.sensor.fields
  const secretRef = endpoint.secret.size > 0 ? { name } : undefined
  const connection = { mqtt: mqtt && { ...mqtt, secretRef }, opcua: opcua && { ...opcua, secretRef } }
  const { calendar } = draft.dataset
  const timeZone = given.settings.time?.timeZone
  return [
    ...decisions,
    toRole(TIME, { choice: 'time', evidence: 'the time of each reading' }),
    toRole(DEVICE, { ...explainSubject(false), ...(opcua && { flag: '--browse' }) }),
    set('sensor', { name, ...connection, ...others, stepSeconds, properties }),
    ...Object.entries(observed.sensor.comments).map(([path, text]) =>
      explain(`sensor.${path}` as FieldPath, text),
    ),
    explain(
      'sensor.properties',
      'The fields that init heard. A word that values does not list is dropped, and counted as invalidValue.',
    ),
    ...(log
      ? [
          set(
            'sensor.retentionSeconds',
            YEAR_SECONDS,
            'Failures are rare, so the readings are kept for a year.',
          ),
        ]
      : []),
    // Drop the data set's earlier settings, such as `time` and `groupBy`: the collector stores time and device itself.
    set('dataset', { sensor: name, calendar: calendar && { ...(timeZone && { timeZone }), ...calendar } }),
    explain(
      'dataset.sensor',
      'On a cluster, apply the FederatedRound only when the nodes have collected enough readings.',
    ),
    set(
      'campaign.startDeadlineSeconds',
      MAX_START_DEADLINE_SECONDS,
      'A local run waits this long for enough samples.',
    ),
  ]
}

function proposeExample(name: string, draft: Draft, { observed, source }: Live): Decision[] {
  const {
    sensor,
    model: { outputs: [output] = [] },
  } = draft
  const counts = output?.below && source.columns.find((column) => column.name === output.column)?.values
  const byFrequency = counts && [...counts].sort(([, one], [, other]) => other - one).map(([text]) => text)
  const rowSeconds =
    sensor?.stepSeconds ??
    (getQuantile(observed.fields.map(({ intervalMs }) => intervalMs).filter(Number.isFinite)) / 1000 || 0)
  return sensor ? [proposeActuator(draft, { name, sensor, rowSeconds, byFrequency })] : []
}
