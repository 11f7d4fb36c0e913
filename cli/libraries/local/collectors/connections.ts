// Decides what the collectors of a local run may connect to. Manifests name production brokers and PLCs, so an address
// is used only with consent: otherwise MQTT goes to the embedded broker, and other protocols are skipped. Pure.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { Sensor } from '#crds/device-profile/sensors.ts'

/** Which of the manifests' addresses are used. `all` adds the actuators. */
export type Connect = 'none' | 'sensors' | 'all'

export interface Connections {
  readonly connect: Connect
  /** The flag `--rebirth`: lets collectors ask Sparkplug devices to resend their metric definitions (births). */
  readonly rebirth?: boolean
  /** Address of the embedded broker. */
  readonly broker: string
}

/** A sensor or an actuator, in a manifest or in a collector's configuration. */
interface Endpoint {
  readonly mqtt?: { readonly topic: string } | undefined
}

/** The parts of TRIBUTARY_COLLECTION that a local run changes. */
interface Configuration {
  readonly sensors: readonly (Endpoint & { readonly name: string })[]
  readonly actuators: readonly (Endpoint & { readonly name: string; readonly sensor?: string })[]
  readonly reporting?: {
    readonly reports: readonly { readonly sensor?: string; readonly actuators?: readonly string[] }[]
  }
}

export const canCollect = ({ mqtt }: Endpoint, connect: Connect): boolean =>
  connect !== 'none' || mqtt !== undefined

export const canActuate = ({ mqtt }: Endpoint, connect: Connect): boolean =>
  connect === 'all' || mqtt !== undefined

/** Whether the sensor reads Sparkplug B, and its manifest allows rebirth requests. */
export const wantsBirths = ({ mqtt, format, requestRebirth }: Sensor): boolean =>
  requestRebirth !== false && (format ? format === 'SparkplugB' : mqtt?.topic.includes('spBv1.0/') === true)

export function listLiveSensors({ sensors = [] }: DeviceProfileSpec, connect: Connect): Sensor[] {
  return sensors.filter((sensor) => canCollect(sensor, connect))
}

/** Returns undefined if no sensor is left. Only known parts are kept, so that a new one cannot connect anywhere. */
export function restrictConfiguration(
  json: string,
  { connect, rebirth = false, broker }: Connections,
): string | undefined {
  const all = JSON.parse(json) as Configuration
  const sensors = all.sensors
    .filter((sensor) => canCollect(sensor, connect))
    .map((sensor) =>
      connect === 'none' ? redirect(sensor, broker) : asListener(sensor, connect === 'all' || rebirth),
    )
  if (sensors.length === 0) return undefined
  const hasInput = ({ sensor }: { readonly sensor?: string }): boolean =>
    sensors.some(({ name }) => name === sensor)
  const actuators = all.actuators
    .filter((actuator) => hasInput(actuator) && canActuate(actuator, connect))
    .map((actuator) => (connect === 'all' ? asGuest(actuator) : redirect(actuator, broker)))
  const reports = (all.reporting?.reports ?? []).filter(hasInput).map((report) => ({
    ...report,
    actuators: report.actuators?.filter((name) => actuators.some((each) => each.name === name)),
  }))
  const reporting = reports.length > 0 ? { ...all.reporting, reports } : undefined
  return JSON.stringify({ sensors, actuators, reporting })
}

/** The embedded broker has no shared subscriptions. On a real one, they would take messages from the real nodes. */
const withoutShare = (topic: string): string => topic.replace(/^\$share\/[^/]+\//, '')

/** Drops the Secret and the client id too. */
function redirect<T extends Endpoint>(part: T, address: string): T {
  return { ...part, mqtt: { address, topic: withoutShare(part.mqtt?.topic ?? '') } }
}

/** The manifest's client id would disconnect the real node's collector. */
function asGuest<T extends Endpoint>(part: T): T {
  return part.mqtt ? { ...part, mqtt: { ...part.mqtt, clientId: undefined } } : part
}

/** Keeps a local run from disturbing a production broker: no lasting session, and no rebirth request unless allowed. */
function asListener<T extends Endpoint>(sensor: T, mayRequest: boolean): T {
  const { mqtt } = asGuest(sensor)
  if (!mqtt) return sensor
  return {
    ...sensor,
    ...(!mayRequest && { requestRebirth: false }),
    mqtt: { ...mqtt, topic: withoutShare(mqtt.topic), sessionExpirySeconds: 0 },
  }
}
