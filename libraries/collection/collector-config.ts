// Builds the configuration of sensors, actuators and reports that a collector runs, on a node or at a site. Pure.
import { parseQuantity } from '#crds/common/quantity.ts'
import type { Actuator } from '#crds/device-profile/actuators.ts'
import type { Dataset } from '#crds/device-profile/dataset.ts'
import { type DeviceProfileSpec, listModelNames } from '#crds/device-profile/device-profile.ts'
import { type Sensor, isCamera } from '#crds/device-profile/sensors.ts'
import { getTwinsRate, listReports } from '#crds/device-profile/twins.ts'
import type { ModelFacts } from '#federation/sites/model-facts.ts'
import { isTimeZone } from '#util/time-zone.ts'
import type { Models } from './describe-model.ts'
import {
  type ModelUse,
  findCalendar,
  findClassProblem,
  findInputKindProblem,
  findSensor,
} from './model-fit.ts'

interface DeviceProfile {
  readonly namespace: string
  readonly spec: DeviceProfileSpec
}

/** How the collector reaches an agent that requires TLS or tokens. `secret` names the Secret with the credentials. */
export interface AgentAccess {
  readonly secret: string
  readonly tls: boolean
}

/** Linux fails to start a process if a single environment variable exceeds 128 KiB. */
const MAX_CONFIG_BYTES = 130_000

/** Returns why collectors could not start with this configuration, or undefined if it is valid. */
export function findConfigError({ spec }: DeviceProfile, text: string): string | undefined {
  const bytes = Buffer.byteLength(text)
  if (bytes <= MAX_CONFIG_BYTES)
    return [
      ...(spec.sensors ?? []).map(findColumnConflict),
      ...spec.datasets.map((each) => findUnknownZone(each, spec)),
    ].find((error) => error !== undefined)
  return `the sensor and actuator configuration is ${bytes} bytes, above the limit of ${MAX_CONFIG_BYTES} per pod: split it across several DeviceProfiles`
}

/** The collector could not derive the columns. */
function findUnknownZone({ name, sensor }: Dataset, spec: DeviceProfileSpec): string | undefined {
  const calendar = sensor === undefined ? undefined : findCalendar({ dataset: name }, spec)
  if (!calendar || isTimeZone(calendar.timeZone)) return undefined
  return `data set ${name}: the time zone ${calendar.timeZone} of its calendar is unknown: use an IANA name, such as Europe/Berlin`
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
  access?: AgentAccess,
): string {
  const { sensors = [], actuators = [] } = spec
  const actuatorConfigs = actuators.map((actuator) =>
    toActuatorConfig(actuator, toContext(actuator, { namespace, spec }, models)),
  )
  const agent = listModelNames(spec).length > 0 ? access : undefined
  const offers = spec.microcontrollers && {
    ...spec.microcontrollers,
    models: spec.microcontrollers.models.map(({ name, mqtt }) => ({
      namespace,
      name,
      ...toConnectionConfig({ mqtt }),
    })),
  }
  const reporting = toReportingConfig({ namespace, spec }, models)
  return JSON.stringify({
    sensors: sensors.map(toSensorConfig),
    actuators: actuatorConfigs,
    agent,
    offers,
    reporting,
  })
}

/** Lists what a survey must have learned before each actuator's model may command. Undefined if none needs a survey. */
export function serializeLearned(profile: DeviceProfile, models: Models): string | undefined {
  const entries = listLearnedByModel(profile, models)
  return entries.length > 0 ? JSON.stringify(entries) : undefined
}

export function listLearnedByModel({ namespace, spec }: DeviceProfile, models: Models): [string, string[]][] {
  return [...new Set(spec.actuators?.map(({ model }) => model))].flatMap((name) => {
    const { learned = [] } = models.get(name) ?? {}
    return learned.length > 0 ? [[`${namespace}.${name}`, learned]] : []
  })
}

function toReportingConfig({ namespace, spec }: DeviceProfile, models: Models): object | undefined {
  const reports = listReports(spec).map((report) => ({
    dataset: report.dataset,
    ...toModelConfig(report, toContext(report, { namespace, spec }, models)),
    // An actuator that sends events has no state.
    actuators: spec.actuators
      ?.filter(({ dataset, switchOn, setPoint }) => dataset === report.dataset && (switchOn ?? setPoint))
      .map(({ name }) => name),
    intervalSeconds: report.intervalSeconds,
  }))
  if (reports.length === 0) return undefined
  return { reports, bytesPerSecond: getTwinsRate(spec.link) }
}

export const needsCollectors = ({ spec }: Pick<DeviceProfile, 'spec'>): boolean =>
  !!spec.sensors?.length || !!spec.microcontrollers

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

interface ModelContext {
  readonly namespace: string
  readonly sensor: Sensor | undefined
  readonly model: ModelFacts | undefined
  readonly calendar: Dataset['calendar']
}

function toContext(use: ModelUse, { namespace, spec }: DeviceProfile, models: Models): ModelContext {
  return {
    namespace,
    sensor: findSensor(use, spec),
    model: models.get(use.model),
    calendar: findCalendar(use, spec),
  }
}

function toModelConfig(use: ModelUse, { namespace, sensor, model, calendar }: ModelContext): object {
  // Without an input, there are no predictions, and an actuator's fail-safe triggers.
  const isUsable =
    model !== undefined &&
    model.takes.length > 0 &&
    (findClassProblem(use, model) ?? findInputKindProblem(use, model, sensor)) === undefined
  return {
    model: `${namespace}.${use.model}`,
    sensor: sensor?.name,
    input: isUsable ? { ...toInputConfig(model, sensor?.stepSeconds), calendar } : undefined,
    output: model?.output,
  }
}

function toActuatorConfig(actuator: Actuator, context: ModelContext): object {
  const { name, mqtt, opcua, switchOn, switchOff, setPoint, holdSeconds, repeatSeconds, failSafe } = actuator
  return {
    name,
    ...toConnectionConfig({ mqtt, opcua }),
    ...toModelConfig(actuator, context),
    on: switchOn && { level: switchOn.atLeast, class: switchOn.class, payload: switchOn.payload },
    off: switchOff && { level: switchOff.below, class: switchOff.class, payload: switchOff.payload },
    setPoint,
    holdSeconds,
    repeatSeconds,
    failSafe,
  }
}

/** Must match how training pods build sample windows. The agent gives each model input its columns and rows. */
function toInputConfig({ columns, window }: ModelFacts, stepSeconds: number | undefined): object {
  return {
    columns,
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
