// Builds the sensor and actuator configuration that collectors read from TRIBUTARY_COLLECTION.
import type { Actuator } from '#crds/actuators.ts'
import type { EdgeModelSpec } from '#crds/edge-model.ts'
import { parseQuantity } from '#crds/quantity.ts'
import type { Sensor } from '#crds/sensors.ts'
import type { DeviceProfile } from '#operator/objects.ts'
import { AGENT_ACCESS_SECRET, callsAgent } from './agent-access.ts'
import type { AgentProtection } from './agent-access.ts'

/** EdgeModels in the profile's namespace, by name. */
export type Models = ReadonlyMap<string, Pick<EdgeModelSpec, 'inputs'>>

/** Linux fails to start a process if a single environment variable exceeds 128 KiB. */
const MOST_BYTES = 130_000

/** Returns why collectors could not start with this configuration, or undefined if it is valid. */
export function startTrouble({ spec }: DeviceProfile, text: string): string | undefined {
  const bytes = Buffer.byteLength(text)
  if (bytes <= MOST_BYTES) return spec.sensors?.map(columnTrouble).find((trouble) => trouble !== undefined)
  return `the sensor and actuator configuration is ${bytes} bytes, above the limit of ${MOST_BYTES} per pod: split it across several DeviceProfiles`
}

/** SQLite column names are case-insensitive. Checked here because a pairwise CEL rule exceeds the cost limit. */
function columnTrouble({ name, properties }: Sensor): string | undefined {
  const columns = Map.groupBy(
    properties.map((property) => property.name),
    (column) => column.toLowerCase(),
  )
  const alike = [...columns.values()].find(({ length }) => length > 1)
  return (
    alike &&
    `sensor ${name}: properties ${alike.join(' and ')} differ only in case: rename one, and set its "field" to the name used in the message`
  )
}

/** The output must be deterministic, because any change to it restarts all collectors. */
export function textOfCollection(
  { namespace, spec }: DeviceProfile,
  models: Models,
  protection?: AgentProtection,
): string {
  const { sensors = [], actuators = [], datasets } = spec
  const told = actuators.map((actuator) => {
    const sensor = sensorOf(actuator, { sensors, datasets })
    return actuatorPart(actuator, { namespace, sensor, model: models.get(actuator.model) })
  })
  const access = protection && { secret: AGENT_ACCESS_SECRET, tls: protection.tlsFolder !== undefined }
  const agent = callsAgent({ spec }) ? access : undefined
  return JSON.stringify({ sensors: sensors.map(sensorPart), actuators: told, agent })
}

/** Finds the sensor whose readings are the actuator's model input. */
export function sensorOf(
  { dataset }: Actuator,
  { sensors, datasets }: Pick<DeviceProfile['spec'], 'sensors' | 'datasets'>,
): Sensor | undefined {
  const { sensor } = datasets.find(({ name }) => name === dataset) ?? {}
  return sensors?.find(({ name }) => name === sensor)
}

function sensorPart({ mqtt, opcua, maximumSize, ...others }: Sensor): object {
  return { ...others, ...connectionPart({ mqtt, opcua }), maximumBytes: parseQuantity(maximumSize) }
}

interface Surroundings {
  readonly namespace: string
  readonly sensor: Sensor | undefined
  readonly model: Pick<EdgeModelSpec, 'inputs'> | undefined
}

function actuatorPart(actuator: Actuator, { namespace, sensor, model }: Surroundings): object {
  const { name, mqtt, opcua, switchOn, switchOff, setPoint, holdSeconds, repeatSeconds, failSafe } = actuator
  const [input] = model?.inputs ?? []
  return {
    name,
    ...connectionPart({ mqtt, opcua }),
    model: `${namespace}.${actuator.model}`,
    sensor: sensor?.name,
    input: input && inputPart(input, sensor?.stepSeconds),
    on: switchOn && { level: switchOn.atLeast, payload: switchOn.payload },
    off: switchOff && { level: switchOff.below, payload: switchOff.payload },
    setPoint,
    holdSeconds,
    repeatSeconds,
    failSafe,
  }
}

/** Must match how training pods build sample windows. */
function inputPart(
  { columns, window }: NonNullable<EdgeModelSpec['inputs']>[number],
  stepSeconds: number | undefined,
): object {
  return {
    columns: columns.map(({ name }) => name),
    ...(window && { rows: window.rows, maximumGapSeconds: window.maximumGapSeconds ?? stepSeconds }),
  }
}

interface Secured {
  readonly secretRef?: { readonly name: string } | undefined
}

function connectionPart({
  mqtt,
  opcua,
}: {
  mqtt?: Secured | undefined
  opcua?: Secured | undefined
}): object {
  const part = ({ secretRef, ...connection }: Secured): object => ({ ...connection, secret: secretRef?.name })
  return { mqtt: mqtt && part(mqtt), opcua: opcua && part(opcua) }
}
