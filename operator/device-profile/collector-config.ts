// Builds the configuration of sensors, actuators and reports that collectors read from TRIBUTARY_COLLECTION.
import type { Actuator } from '#crds/device-profile/actuators.ts'
import { findClassProblem, findInputKindProblem, getOutputKind } from './model-outputs.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { parseQuantity } from '#crds/common/quantity.ts'
import { type Sensor, isCamera } from '#crds/device-profile/sensors.ts'
import { getTwinsRate, listReports } from '#crds/device-profile/twins.ts'
import { mergeInputs } from '#training/data/inputs.ts'
import type { DeviceProfile } from '../runtime/types.ts'
import { AGENT_ACCESS_SECRET, callsAgent } from './agent-access.ts'
import type { AgentProtection } from './agent-access.ts'
import { listLearned } from '#training/data/placeholders.ts'
import type { Dataset } from '#crds/device-profile/dataset.ts'
import { resolveCalendar } from '#crds/device-profile/readings.ts'
import { isTimeZone } from '#util/time-zone.ts'
import { needsSurvey } from '#crds/edge-model/inputs.ts'

/** EdgeModels in the profile's namespace, by name. */
export type Models = ReadonlyMap<
  string,
  Pick<EdgeModelSpec, 'inputs' | 'outputs' | 'serving'> & { isWeightsOnly?: boolean }
>

/** An actuator or a report. */
export type ModelUse = Pick<Actuator, 'model' | 'dataset' | 'switchOn' | 'switchOff'>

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
function findUnknownZone({ name, sensor }: Dataset, spec: DeviceProfile['spec']): string | undefined {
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
  protection?: AgentProtection,
): string {
  const { sensors = [], actuators = [] } = spec
  const actuatorConfigs = actuators.map((actuator) =>
    toActuatorConfig(actuator, toContext(actuator, { namespace, spec }, models)),
  )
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
export function serializeLearned({ namespace, spec }: DeviceProfile, models: Models): string | undefined {
  const entries = [...new Set(spec.actuators?.map(({ model }) => model))].flatMap((name) => {
    const { inputs = [], outputs = [] } = models.get(name) ?? {}
    const columns = inputs
      .flatMap((input) => input.columns ?? [])
      .filter(needsSurvey)
      .map(
        (column) =>
          ({ name: column.name, part: column.scale?.type === 'Standard' ? 'scale' : 'mean' }) as const,
      )
    const learned = listLearned(
      columns,
      outputs.some(({ scale }) => needsSurvey({ scale })),
    )
    return learned.length > 0 ? [[`${namespace}.${name}`, learned]] : []
  })
  return entries.length > 0 ? JSON.stringify(entries) : undefined
}

function toReportingConfig(
  { namespace, spec }: Pick<DeviceProfile, 'namespace' | 'spec'>,
  models: Models,
): object | undefined {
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

/** Finds the sensor whose readings are the model's input. */
export function findSensor(
  { dataset }: Pick<ModelUse, 'dataset'>,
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

interface ModelContext {
  readonly namespace: string
  readonly sensor: Sensor | undefined
  readonly model: Pick<EdgeModelSpec, 'inputs' | 'outputs'> | undefined
  readonly calendar: Dataset['calendar']
}

function toContext(
  use: ModelUse,
  { namespace, spec }: Pick<DeviceProfile, 'namespace' | 'spec'>,
  models: Models,
): ModelContext {
  return {
    namespace,
    sensor: findSensor(use, spec),
    model: models.get(use.model),
    calendar: findCalendar(use, spec),
  }
}

export function findCalendar(
  use: Pick<ModelUse, 'dataset'>,
  spec: DeviceProfile['spec'],
): ReturnType<typeof resolveCalendar> | undefined {
  const { calendar } = spec.datasets.find(({ name }) => name === use.dataset) ?? {}
  return calendar && resolveCalendar(calendar, findSensor(use, spec))
}

function toModelConfig(use: ModelUse, { namespace, sensor, model, calendar }: ModelContext): object {
  // Without an input, there are no predictions, and an actuator's fail-safe triggers.
  const problem = findClassProblem(use, model) ?? findInputKindProblem(use, model, sensor)
  const isUsable = model?.inputs !== undefined && problem === undefined
  return {
    model: `${namespace}.${use.model}`,
    sensor: sensor?.name,
    input: isUsable
      ? { ...toInputConfig(mergeInputs(model.inputs), sensor?.stepSeconds), calendar }
      : undefined,
    output: getOutputKind(model),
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
