// Reads the variables of one machine from an OPC UA server once a second, and proposes a sensor. It writes nothing.
import { homedir } from 'node:os'
import { join } from 'node:path'
import { AttributeIds, type ClientSession } from 'node-opcua-client'
import { pino } from 'pino'
import { listSteps } from '#data-readers/cells/table.ts'
import { toPropertyValue } from '#edge-agent/collector/payloads/fields.ts'
import { isDeviceName } from '#edge-agent/collector/payloads/read.ts'
import { type Link, OpcUaConnection, SETUP_MS } from '#edge-agent/collector/sources/opcua/connection.ts'
import { decodeVariant } from '#edge-agent/collector/sources/opcua/nodes.ts'
import type { Secret } from '#edge-agent/collector/sources/secret.ts'
import { tryCall } from '#util/attempt.ts'
import { note, type Remark, warn } from '../../decisions.ts'
import type { Request } from '../../settings.ts'
import { getQuantile } from '../../columns/order.ts'
import { formatCells } from '../../columns/profile.ts'
import {
  describeValues,
  type ProposedSensor,
  sampleValues,
  MAX_PROPERTIES,
  nameProperties,
  ONLY_NODE,
  toCollectorSensor,
} from '../sensor.ts'
import { type Listening, listenFor } from '../progress.ts'
import { type Browsed, browseMachine, LIMITS } from './browse.ts'

interface Recording extends Browsed {
  /** For each second, a value of each variable. A bad one is undefined. */
  readonly samples: readonly { readonly timeMs: number; readonly values: readonly unknown[] }[]
}

/** Small PLCs limit the nodes of one request. */
const NODES_PER_READ = 20
const MAX_ELEMENTS = 32
const MAX_FIELD_LENGTH = 256
const MAX_CELLS = 1_000_000

/** Uses one session, and ends it. */
class Visit extends OpcUaConnection {
  #work: ((session: ClientSession, link: Link) => Promise<void>) | undefined

  /** Returns why the session ended. */
  async visit(secret: Secret, work: (session: ClientSession, link: Link) => Promise<void>): Promise<string> {
    this.#work = work
    return await this.connectOnce(secret, new AbortController().signal)
  }

  protected override async serve(session: ClientSession, link: Link): Promise<never> {
    await this.#work?.(session, link)
    throw new Error('done')
  }
}

export async function proposeForServer(
  address: string,
  secret: Secret,
  request: Request,
  listening: Listening,
): Promise<ProposedSensor> {
  const { security = 'SignAndEncrypt', browse } = request
  // The certificate must outlast this command, so that a server can be told to trust it.
  const certificatesFolder = join(homedir(), '.local/state/tributary/opcua')
  const options = {
    address,
    security,
    certificatesFolder,
    node: 'init',
    log: pino({ enabled: false }),
    random: () => 0,
  }
  const outcome: { recording?: Recording; isConnected?: true } = {}
  const cause = await new Visit(options).visit(secret, async (session, link) => {
    outcome.isConnected = true
    const browsed = await link.wait(browseMachine(session, browse, request.label), SETUP_MS)
    if (browsed.variables.length === 0)
      throw new Error(
        `--browse ${browse}: it has no variables within ${LIMITS.depth} levels; properties do not count`,
      )
    const samples: Recording['samples'][number][] = []
    await listenFor(address, listening, async () => {
      samples.push({ timeMs: listening.now(), values: await readValues(session, link, browsed) })
      return samples.length * browsed.variables.length < MAX_CELLS
        ? `${browsed.variables.length} variables`
        : undefined
    })
    outcome.recording = { ...browsed, samples }
  })
  if (outcome.recording)
    return proposeSensor({ address, security }, outcome.recording, request.given.settings.stepSeconds ?? 1)
  const certificate = join(certificatesFolder, 'own/certs/client_certificate.pem')
  const trust = security === 'None' ? '' : `, and that the server trusts ${certificate}`
  throw new Error(
    `${address}: ${cause}${outcome.isConnected ? '' : `. Check the address, the login and --security${trust}`}`,
  )
}

async function readValues(session: ClientSession, link: Link, { variables }: Browsed): Promise<unknown[]> {
  const values: unknown[] = []
  for (let start = 0; start < variables.length; start += NODES_PER_READ) {
    const nodes = variables
      .slice(start, start + NODES_PER_READ)
      .map(({ nodeId }) => ({ nodeId, attributeId: AttributeIds.Value }))
    for (const { statusCode, value } of await link.wait(session.read(nodes))) {
      const decoded = statusCode.isGoodish() ? decodeVariant(value) : undefined
      values.push(Array.isArray(decoded) && decoded.length > MAX_ELEMENTS ? undefined : decoded)
    }
  }
  return values
}

function proposeSensor(
  opcua: { address: string; security: NonNullable<Request['security']> },
  recording: Recording,
  stepSeconds: number,
): ProposedSensor {
  const { name: machine, variables, samples } = recording
  const columns = variables.flatMap(({ field, path }, at) => {
    const all = samples.map(({ values }) => values[at])
    const indices = [...(all.find((value) => Array.isArray(value)) ?? [0]).keys()]
    return indices.map((element) => {
      const index = all.some((value) => Array.isArray(value)) ? element : undefined
      const values = index === undefined ? all : all.map((value) => (value as unknown[] | undefined)?.[index])
      const names = index === undefined ? path : path.with(-1, `${path.at(-1)}_${index}`)
      return {
        field,
        index,
        values,
        short: names.at(-1) ?? '',
        long: names.join('/'),
        settings: field.length <= MAX_FIELD_LENGTH ? describeValues(values) : undefined,
      }
    })
  })
  const usable = columns.filter(({ settings }) => settings).slice(0, MAX_PROPERTIES)
  if (usable.length === 0)
    throw new Error(`--browse: no variable below ${machine} has a good value that is a number or a word`)
  const names = nameProperties(usable)
  const fields = usable.map(({ field, index, values, settings }, at) => {
    const changes = samples
      .filter((_, row) => row === 0 || values[row] !== values[row - 1])
      .map(({ timeMs }) => timeMs)
    const property = { name: names[at] ?? '', field, index, ...settings }
    return {
      property,
      ...sampleValues(values, settings?.values !== undefined),
      intervalMs: getQuantile(listSteps(changes)),
    }
  })
  const device = isDeviceName(machine.trim()) ? machine.trim() : 'machine'
  const { properties } = toCollectorSensor({ properties: fields.map(({ property }) => property) })
  const rows = samples.map(({ timeMs }, row) => {
    const values = properties.map(
      (property, at) => tryCall(() => toPropertyValue(property, usable[at]?.values[row])) ?? null,
    )
    return { sensor: '', device, timeMs: (samples[0]?.timeMs ?? timeMs) + row * stepSeconds * 1000, values }
  })
  const unusable = columns.filter((column) => !usable.includes(column)).map(({ long }) => long)
  const repeats = usable.length - new Set(usable.map(({ short }) => short)).size
  const comments = {
    opcua:
      'Every node that nodeSelector matches reads this server, so select one. Without ca.crt in a Secret, it trusts any server.',
    device: "The machine's name, which a log of events must use too.",
    stepSeconds: 'A server sends only changes, so a row covers a fixed time.',
  }
  return {
    sensor: { fields: { opcua, device, stepSeconds }, comments },
    fields,
    rows: new Map([[ONLY_NODE, rows]]),
    hasDevices: true,
    remarks: [
      ...listRemarks(recording, unusable, repeats > 0 && 2 * repeats >= usable.length),
      ...countBad(usable),
    ],
  }
}

function countBad(
  columns: readonly { readonly long: string; readonly values: readonly unknown[] }[],
): Remark[] {
  const bad = columns.flatMap(({ long, values }) =>
    values.filter((value) => value === undefined).map(() => long),
  )
  const evidence = `${bad.length} values of ${formatCells([...new Set(bad)])} were bad or unreadable`
  return bad.length > 0
    ? [warn('variables', evidence, { choice: 'a collector would have dropped them' })]
    : []
}

function listRemarks(
  { name, isComplete }: Recording,
  unusable: readonly string[],
  hasRepeats: boolean,
): Remark[] {
  const limits = `${LIMITS.depth} levels, ${LIMITS.nodes} nodes and ${MAX_PROPERTIES} variables`
  return [
    ...(unusable.length > 0
      ? [
          note('variables', `${formatCells(unusable)} had no good number or word, or are too many`, {
            choice: 'the sensor leaves them out',
          }),
        ]
      : []),
    ...(isComplete
      ? []
      : [
          warn('variables', `init browses ${limits}, and the server has more`, {
            flag: 'name a deeper node with --browse',
          }),
        ]),
    ...(hasRepeats
      ? [
          warn(
            'device',
            `the variables below ${name} look like those of several machines, but a sensor reads one`,
            { flag: 'name it with --browse' },
          ),
        ]
      : []),
  ]
}
