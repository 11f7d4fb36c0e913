// Builds the sensor and actuator configuration that collectors read from TRIBUTARY_COLLECTION.
import type { Actuator } from '#crds/device-profile/actuators.ts'
import { findClassProblem, findInputKindProblem, getOutputKind } from './model-outputs.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { parseQuantity } from '#crds/common/quantity.ts'
import { type Sensor, isCamera } from '#crds/device-profile/sensors.ts'
import type { DeviceProfile } from '../runtime/types.ts'
import { AGENT_ACCESS_SECRET, callsAgent } from './agent-access.ts'
import type { AgentProtection } from './agent-access.ts'

/** EdgeModels in the profile's namespace, by name. */
export type Models = ReadonlyMap<
  string,
  Pick<EdgeModelSpec, 'inputs' | 'outputs'> & { isWeightsOnly?: boolean }
>

/** Linux fails to start a process if a single environment variable exceeds 128 KiB. */
const MAX_CONFIG_BYTES = 130_000

/** Returns why collectors could not start with this configuration, or undefined if it is valid. */
export function findConfigError({ spec }: DeviceProfile, text: string): string | undefined {
  const bytes = Buffer.byteLength(text)
  if (bytes <= MAX_CONFIG_BYTES)
    return spec.sensors?.map(findColumnConflict).find((error) => error !== undefined)
  return `the sensor and actuator configuration is ${bytes} bytes, above the limit of ${MAX_CONFIG_BYTES} per pod: split it across several DeviceProfiles`
}

/** SQLite column names ignore case. Check here, because a CEL rule over all pairs would exceed the cost limit. */
function findColumnConflict({ name, properties = [] }: Sensor): string | undefined {
  const columns = Map.groupBy(
    properties.map((property) => property.name),
    (column) => column.toLowerCase(),
  )
  const conflicting = [...columns.values()].find(({ length }) => length > 1)
  return (
    conflicting &&
    `sensor ${name}: properties ${conflicting.join(' and ')} differ only in case: rename one, and set its "field" to the name used in the message`
  )
}

/** The output must be deterministic, because any change to it restarts all collectors. */
export function buildCollectorConfig(
  { namespace, spec }: DeviceProfile,
  models: Models,
  protection?: AgentProtection,
): string {
  const { sensors = [], actuators = [], datasets } = spec
  const actuatorConfigs = actuators.map((actuator) => {
    const sensor = findSensor(actuator, { sensors, datasets })
    return toActuatorConfig(actuator, { namespace, sensor, model: models.get(actuator.model) })
  })
  const access = protection && { secret: AGENT_ACCESS_SECRET, tls: protection.tlsFolder !== undefined }
  const agent = callsAgent({ spec }) ? access : undefined
  const offers = spec.microcontrollers && {
    ...spec.microcontrollers,
    models: spec.microcontrollers.models.map(({ name, mqtt }) => ({
      namespace,
      name,
      ...toConnectionConfig({ mqtt }),
    })),
  }
  return JSON.stringify({ sensors: sensors.map(toSensorConfig), actuators: actuatorConfigs, agent, offers })
}

export const needsCollectors = ({ spec }: Pick<DeviceProfile, 'spec'>): boolean =>
  !!spec.sensors?.length || !!spec.microcontrollers

/** Finds the sensor whose readings are the actuator's model input. */
export function findSensor(
  { dataset }: Actuator,
  { sensors, datasets }: Pick<DeviceProfile['spec'], 'sensors' | 'datasets'>,
): Sensor | undefined {
  const { sensor } = datasets.find(({ name }) => name === dataset) ?? {}
  return sensors?.find(({ name }) => name === sensor)
}

function toSensorConfig(sensor: Sensor): object {
  const { mqtt, opcua, camera, maximumSize, ...others } = sensor
  return {
    ...others,
    ...toConnectionConfig({ mqtt, opcua, camera }),
    maximumBytes: parseQuantity(maximumSize),
    // The collector recognizes a camera by `frames`.
    ...(isCamera(sensor) && {
      format: undefined,
      frames: { ...(camera && { perSecond: 1 }), ...sensor.frames },
    }),
  }
}

interface ActuatorContext {
  readonly namespace: string
  readonly sensor: Sensor | undefined
  readonly model: Pick<EdgeModelSpec, 'inputs' | 'outputs'> | undefined
}

function toActuatorConfig(actuator: Actuator, { namespace, sensor, model }: ActuatorContext): object {
  const { name, mqtt, opcua, switchOn, switchOff, setPoint, holdSeconds, repeatSeconds, failSafe } = actuator
  const [input] = model?.inputs ?? []
  // Without an input, the actuator makes no predictions and its fail-safe triggers.
  const problem = findClassProblem(actuator, model) ?? findInputKindProblem(actuator, model, sensor)
  const isUsable = input !== undefined && problem === undefined
  return {
    name,
    ...toConnectionConfig({ mqtt, opcua }),
    model: `${namespace}.${actuator.model}`,
    sensor: sensor?.name,
    input: isUsable ? toInputConfig(input, sensor?.stepSeconds) : undefined,
    output: getOutputKind(model),
    on: switchOn && { level: switchOn.atLeast, class: switchOn.class, payload: switchOn.payload },
    off: switchOff && { level: switchOff.below, class: switchOff.class, payload: switchOff.payload },
    setPoint,
    holdSeconds,
    repeatSeconds,
    failSafe,
  }
}

/** Must match how training pods build sample windows. */
function toInputConfig(
  { columns = [], window }: NonNullable<EdgeModelSpec['inputs']>[number],
  stepSeconds: number | undefined,
): object {
  return {
    columns: columns.map(({ name }) => name),
    ...(window && { rows: window.rows, maximumGapSeconds: window.maximumGapSeconds ?? stepSeconds }),
  }
}

interface WithSecretRef {
  readonly secretRef?: { readonly name: string } | undefined
}

function toConnectionConfig({
  mqtt,
  opcua,
  camera,
}: Partial<Record<'mqtt' | 'opcua' | 'camera', WithSecretRef | undefined>>): object {
  const part = ({ secretRef, ...connection }: WithSecretRef): object => ({
    ...connection,
    secret: secretRef?.name,
  })
  return { mqtt: mqtt && part(mqtt), opcua: opcua && part(opcua), camera: camera && part(camera) }
}
