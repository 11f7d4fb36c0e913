// Listens to a broker or an OPC UA server, and proposes a sensor with the manifests that train on its readings.
import { join } from 'node:path'
import { SECRET_KEYS, toSecret } from '#edge-agent/collector/sources/secret.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { readEventLog } from '../events/log.ts'
import { linkLog } from '../events/propose.ts'
import { DEFAULT_LISTEN_SECONDS } from '../flags.ts'
import type { Prepare } from '../prepared.ts'
import type { Request } from '../settings.ts'
import type { Entry } from '../write-folder.ts'
import { type Endpoint, matchesBirths, parseEndpoint, toFilter } from './address.ts'
import type { InitContext, Listening } from './progress.ts'
import { type Live, profileRows, proposeForSensor, SAMPLES, withHints } from './propose.ts'
import { formatSensor, type ProposedSensor } from './sensor.ts'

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
  const source = profileRows(observed)
  const live = { endpoint, observed, source, log }
  return async (_name, answered, model) =>
    await Promise.resolve({
      proposal: proposeForSensor(name, live, answered, model),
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
  const [{ record }, { proposeForMessages }] = await Promise.all([
    import('./mqtt/record.ts'),
    import('./mqtt/propose.ts'),
  ])
  return proposeForMessages(
    address,
    topic,
    await record(address, toFilter(topic), secret, { ...listening, rebirth: request.rebirth }),
    request,
  )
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

function listSteps(folder: string, name: string, { secret, topic = '' }: Endpoint): string[] {
  const rebirth = topic.includes('spBv1.0/') && matchesBirths(topic) ? ['--rebirth'] : []
  const except =
    rebirth.length > 0 ? ', except a rebirth request to each Sparkplug edge node whose birth is missing' : ''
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
    `Next, collect ${SAMPLES} samples, train and serve the model. This sends no commands to your machines${except}:`,
    `  ${formatCommand(['tributary', 'run', folder, '--connect', 'sensors', ...rebirth, '--keep-readings', '--min-samples', String(SAMPLES), '--serve'])}`,
  ]
}
