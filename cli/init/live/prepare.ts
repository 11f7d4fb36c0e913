// Listens to a broker or an OPC UA server, and proposes a sensor with the manifests that train on its readings.
import { join } from 'node:path'
import { toId } from '#data-readers/windows/group-spelling.ts'
import { SECRET_KEYS, toSecret } from '#edge-agent/collector/sources/secret.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { getErrorMessage } from '#util/errors.ts'
import { explainSubject, toRole } from '../columns/list-roles.ts'
import { readSignature } from '../columns/match-model.ts'
import { getQuantile } from '../columns/order.ts'
import { formatCells, type Profile } from '../columns/profile.ts'
import { proposeForColumns } from '../columns/propose.ts'
import { profileTables, type RowSource } from '../columns/source.ts'
import { describeClasses, findColumn } from '../columns/target.ts'
import { type Decision, explain, type FieldPath, note, set, warn } from '../decisions.ts'
import { countEvents, type EventLog, listIds, matchMachines, readEventLog } from '../events/log.ts'
import { linkLog, proposeEvents, toEventTarget } from '../events/propose.ts'
import { warnOfUnknown } from '../events/report.ts'
import { DEFAULT_LISTEN_SECONDS } from '../flags.ts'
import type { Prepare } from '../prepared.ts'
import { type Draft, extend, type Proposal } from '../proposal.ts'
import { Question } from '../question.ts'
import type { Request } from '../settings.ts'
import type { Entry } from '../write-folder.ts'
import { proposeActuator } from './actuator.ts'
import { type Endpoint, parseEndpoint } from './address.ts'
import type { InitContext, Listening } from './progress.ts'
import { formatSensor, type ProposedSensor } from './sensor.ts'
import { DEVICE, encodeWords, TIME, toTables } from './table.ts'

/** The training settings suit this many samples on each node. */
const SAMPLES = 1000
const YEAR_SECONDS = 31_536_000
const MAX_START_DEADLINE_SECONDS = 2_592_000

interface Live {
  readonly endpoint: Endpoint
  readonly observed: ProposedSensor
  readonly source: RowSource
  readonly log: EventLog | undefined
}

/** Everything that can fail without the readings is checked before listening. */
export async function listen(name: string, request: Request, context: InitContext): Promise<Prepare> {
  const endpoint = await parseEndpoint(request)
  checkSettings(request)
  const log = await readEventLog(name, request)
  const observed = await proposeSensor(endpoint, request, {
    seconds: request.listen ?? DEFAULT_LISTEN_SECONDS,
    ...context,
  })
  context.show(formatSensor(observed))
  const silent = [...observed.rows].flatMap(([node, rows]) => (rows.length === 0 ? node : []))
  if (silent.length > 0)
    throw new Error(
      withHints(
        `--data: no row was complete on the node ${silent.join(', ')}; retained messages make none`,
        observed,
      ),
    )
  const source = { ...profileTables({ nodes: toTables(observed), location: {} }), isExcerpt: true }
  const live = { endpoint, observed, source, log }
  return async (_name, answered, model) =>
    await Promise.resolve({
      proposal: extend(
        {
          ...proposeModel(name, live, answered, model),
          rows: new Map([...source.nodes.keys()].map((node) => [node, SAMPLES])),
        },
        () => proposeLog(name, live, answered),
        (draft) => proposeCollection(name, draft, live, answered),
        (draft) => proposeExample(name, draft, live),
      ),
      entries: listEntries(name, live),
      listSteps: (folder) => listSteps(folder, name, endpoint),
    })
}

function checkSettings({ given: { settings } }: Request): void {
  const { stepSeconds = 1, time = {} } = settings
  const fields = [...Object.keys(settings), ...Object.keys(time).map((field) => `time.${field}`)]
  const stray = fields.find((field) => !['calendar', 'stepSeconds', 'time', 'time.timeZone'].includes(field))
  if (stray !== undefined)
    throw new Error(
      `--set ${stray}: a sensor takes only calendar, stepSeconds and time.timeZone; edit its manifest afterwards`,
    )
  if (!Number.isInteger(stepSeconds))
    throw new Error(`--set stepSeconds=${stepSeconds}: a sensor's step is whole seconds`)
}

/** Each protocol's library is large, so only the one in use is loaded. */
async function proposeSensor(
  { address, topic, secret: files }: Endpoint,
  request: Request,
  listening: Listening,
): Promise<ProposedSensor> {
  const secret = toSecret(SECRET_KEYS.map((key) => files.get(key)))
  if (topic === undefined)
    return await (await import('./opcua/propose.ts')).proposeForServer(address, secret, request, listening)
  const [{ record }, { proposeForMessages, toFilter }] = await Promise.all([
    import('./mqtt/record.ts'),
    import('./mqtt/propose.ts'),
  ])
  return proposeForMessages(
    address,
    topic,
    await record(address, toFilter(topic), secret, listening),
    request,
  )
}

/** The user may name a field by its path. */
function findProperty({ observed, source: { columns } }: Live, flag: string, text: string): Profile {
  const { name = text } = observed.fields.find(({ property }) => property.field === text)?.property ?? {}
  return findColumn(
    flag,
    name,
    columns.filter((column) => column.name !== TIME && column.name !== DEVICE),
  )
}

/** A short time says nothing about how often a fault occurs, and may not show one at all. */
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
  const decisions = [
    ...observed.notes.map((text) => note('', text)),
    ...observed.warnings.map((text) => warn('', text)),
    ...describeFlag(flag),
  ]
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
      model && readSignature(model),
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

function withHints(problem: string, { notes, warnings }: ProposedSensor): string {
  const remarks = [...notes, ...warnings].map((text) => `Warning: ${text}`)
  return [problem, 'If a value or a machine was missing or did not change, raise --listen', ...remarks].join(
    '. ',
  )
}

/** Such a label would lose exactly its faults. */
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
    // The collector's database has its own time and groups.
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

function listEntries(name: string, { source: { nodes }, log, endpoint }: Live): Entry[] {
  const dirs = [...nodes.keys()].map((node) => join('data', node))
  const secrets = [...endpoint.secret].map(([key, content]) => ({
    path: join('secrets', name, key),
    content,
    isSecret: true,
  }))
  return [
    // The file also makes git keep the directory, which is the node.
    ...dirs.map((dir) => ({ path: join(dir, '.gitignore'), content: '*.sqlite*\n' })),
    ...(log ? linkLog(log, dirs) : []),
    ...(secrets.length > 0 ? [{ path: join('secrets', '.gitignore'), content: '*\n' }, ...secrets] : []),
  ]
}

function listSteps(folder: string, name: string, { secret }: Endpoint): string[] {
  const create = [
    'kubectl',
    'create',
    'secret',
    'generic',
    name,
    `--from-file=${join(folder, 'secrets', name)}`,
  ]
  return [
    ...(secret.size > 0
      ? [`On a cluster, the collectors need the credentials: ${formatCommand(create)}`]
      : []),
    `Next, collect ${SAMPLES} samples, train and serve the model. This sends no commands to your machines:`,
    `  ${formatCommand(['tributary', 'run', folder, '--connect', 'sensors', '--keep-readings', '--min-samples', String(SAMPLES), '--serve'])}`,
  ]
}
