// Listens to a broker or an OPC UA server, and proposes a sensor with the manifests that train on its readings.
import { join } from 'node:path'
import type { ColumnTable } from '#data-readers/cells/table.ts'
import { SECRET_KEYS, toSecret } from '#edge-agent/collector/sources/secret.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { getErrorMessage } from '#util/errors.ts'
import { countEvents, type EventLog, listIds, matchMachines, readEventLog } from '../events/log.ts'
import { linkLog, withEvents } from '../events/propose.ts'
import { warnOfUnknown } from '../events/report.ts'
import { DEFAULT_LISTEN_SECONDS } from '../flags.ts'
import { extendCampaign, type Proposal } from '../proposal.ts'
import { Question } from '../question.ts'
import type { Request } from '../settings.ts'
import { readSignature } from '../columns/match-model.ts'
import { getQuantile } from '../columns/order.ts'
import type { Prepare } from '../tables/prepare.ts'
import { formatCells, type Profile, profileColumns } from '../columns/profile.ts'
import { proposeForColumns } from '../tables/propose.ts'
import { findColumn } from '../columns/target.ts'
import type { Entry } from '../write-folder.ts'
import { proposeActuator } from './actuator.ts'
import { type Endpoint, parseEndpoint } from './address.ts'
import { formatSensor, type ProposedSensor } from './sensor.ts'
import type { InitContext, Listening } from './progress.ts'
import { DEVICE, encodeWords, TIME, toTables } from './table.ts'
import { toId } from '#data-readers/windows/group-spelling.ts'

/** The training settings suit this many samples on each node. */
const SAMPLES = 1000
const YEAR_SECONDS = 31_536_000
const MAX_START_DEADLINE_SECONDS = 2_592_000

interface Live {
  readonly endpoint: Endpoint
  readonly observed: ProposedSensor
  readonly nodes: ReadonlyMap<string, ColumnTable>
  readonly columns: readonly Profile[]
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
  const nodes = toTables(observed)
  const live = { endpoint, observed, nodes, log, columns: profileColumns([...nodes.values()]) }
  return async (_name, answered, model) =>
    await Promise.resolve({
      proposal: withSensor(name, proposeModel(name, live, answered, model), live, answered),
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
function findProperty({ observed, columns }: Live, flag: string, text: string): Profile {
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
  const { nodes, observed, log } = live
  const label = findLabel(live, request)
  const { calendar } = request.given.settings
  const flags = {
    ...request,
    ...(label && { label: label.name }),
    ignore: request.ignore?.map((text) => findProperty(live, '--ignore', text).name) ?? [],
    given: { ...request.given, settings: { calendar, time: { column: TIME }, groupBy: [DEVICE] } },
    isLabelMadeUp: label ? isFlag(label, request) : log !== undefined,
  }
  try {
    const proposal = proposeForColumns(
      { nodes, location: { hostPath: '' } },
      flags,
      model && readSignature(model),
    )
    const unseen =
      flags.isLabelMadeUp && label && label.values.size < 2
        ? [`${label.name} did not change while init listened, so its classes 0 and 1 are a guess`]
        : []
    return withLog(name, { ...proposal, warnings: [...unseen, ...proposal.warnings] }, live, request)
  } catch (error) {
    if (error instanceof Question) throw error
    throw new Error(withHints(getErrorMessage(error), observed), { cause: error })
  }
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

function withLog(
  name: string,
  proposal: Proposal,
  { log, observed, columns }: Live,
  { given }: Request,
): Proposal {
  if (!log) return proposal
  const machines = matchMachines(
    log,
    columns.filter((column) => observed.hasDevices && column.name === DEVICE),
  )
  const ids = listIds(machines.readings)
  const note = `${countEvents(machines.log, ids)} of the log's ${countEvents(machines.log)} events are of machines that init heard. None has readings yet: only events after collecting begins give labels, so keep the file up to date`
  const labeled = withEvents(proposal, name, log, {
    machines: machines.log.name,
    timeZone: given.settings.time?.timeZone,
  })
  const unknown = warnOfUnknown([...machines.log.values.keys()].filter((text) => !ids.has(toId([text]))))
  return { ...labeled, notes: [...labeled.notes, note], warnings: [...labeled.warnings, ...unknown] }
}

function withSensor(name: string, proposal: Proposal, live: Live, { given, ignore = [] }: Request): Proposal {
  const { observed, endpoint, log, columns } = live
  const ignored = new Set(ignore.map((text) => findProperty(live, '--ignore', text).name))
  const { model, properties } = encodeWords(
    proposal.model,
    observed.fields.map(({ property }) => property).filter((each) => !ignored.has(each.name)),
  )
  const { mqtt, opcua, stepSeconds, ...others } = observed.sensor.fields
  const secretRef = endpoint.secret.size > 0 ? { name } : undefined
  const connection = { mqtt: mqtt && { ...mqtt, secretRef }, opcua: opcua && { ...opcua, secretRef } }
  const sensor = {
    name,
    ...connection,
    ...others,
    stepSeconds,
    properties,
    retentionSeconds: log && YEAR_SECONDS,
  }
  const comments = {
    ...observed.sensor.comments,
    properties:
      'The fields that init heard. A word that values does not list is dropped, and counted as invalidValue.',
    ...(log && { retentionSeconds: 'Failures are rare, so the readings are kept for a year.' }),
  }
  const { calendar } = proposal.dataset.fields
  const timeZone = given.settings.time?.timeZone
  const [output] = model.fields.outputs ?? []
  const counts = output?.below && columns.find((column) => column.name === output.column)?.values
  const byFrequency = counts && [...counts].sort(([, one], [, other]) => other - one).map(([text]) => text)
  const rowSeconds =
    stepSeconds ??
    (getQuantile(observed.fields.map(({ intervalMs }) => intervalMs).filter(Number.isFinite)) / 1000 || 0)
  const dataset = {
    fields: { sensor: name, calendar: calendar && { ...(timeZone && { timeZone }), ...calendar } },
    comments: {
      sensor: 'On a cluster, apply the FederatedRound only when the nodes have collected enough readings.',
    },
  }
  const waiting = {
    fields: { startDeadlineSeconds: MAX_START_DEADLINE_SECONDS },
    comments: { startDeadlineSeconds: 'A local run waits this long for enough samples.' },
  }
  return extendCampaign(
    {
      ...proposal,
      rows: new Map([...live.nodes.keys()].map((node) => [node, SAMPLES])),
      model,
      dataset,
      sensor: { fields: sensor, comments },
      example: proposeActuator({ ...proposal, model }, { name, sensor, rowSeconds, byFrequency }),
      notes: [...observed.notes, ...proposal.notes],
      warnings: [...observed.warnings, ...proposal.warnings],
    },
    waiting,
  )
}

function listEntries(name: string, { nodes, log, endpoint }: Live): Entry[] {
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
