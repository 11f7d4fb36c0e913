// Writes an example of an actuator. It stays a comment, because only the user knows which commands are safe.
import { type SensorFields, set, type Setting } from '../decisions.ts'
import type { Draft } from '../proposal.ts'

const MIN_TIMEOUT_SECONDS = 30
const MAX_TIMEOUT_SECONDS = 86_400
const TIMEOUT_ROWS = 5
/** The least time between two switches. Without it, borderline predictions could toggle a relay with every row. */
const HOLD_SECONDS = 60

interface Context {
  readonly name: string
  readonly sensor: SensorFields
  readonly rowSeconds: number
  /** The classes from the most frequent to the rarest, if their order tells nothing. */
  readonly byFrequency: readonly string[] | undefined
}

export function proposeActuator(
  { model, task }: Draft,
  { name, sensor: { mqtt, opcua }, rowSeconds, byFrequency }: Context,
): Setting {
  const [output] = model.outputs ?? []
  const classes = task === 'anomalies' ? ['normal', 'anomaly'] : (byFrequency ?? output?.classes)
  const [on, off] = opcua ? ['true', 'false'] : ['on', 'off']
  const afterSeconds = Math.min(
    MAX_TIMEOUT_SECONDS,
    Math.max(MIN_TIMEOUT_SECONDS, Math.ceil(TIMEOUT_ROWS * rowSeconds)),
  )
  const actuator = {
    name: 'alarm',
    ...(mqtt && {
      mqtt: { ...mqtt, topic: `commands/${mqtt.topic.includes('{node}') ? '{node}/' : ''}{device}` },
    }),
    ...(opcua && { opcua: { ...opcua, nodeId: 'ns=2;s=YourVariable' } }),
    model: name,
    dataset: name,
    ...(classes
      ? {
          switchOn: { class: classes.at(-1), payload: on },
          switchOff: { class: classes[0], payload: off },
          holdSeconds: HOLD_SECONDS,
        }
      : { setPoint: { minimum: 0, maximum: 100 } }),
    failSafe: { afterSeconds, payload: classes ? off : '0' },
  }
  const checks = classes
    ? `It sends ${on} for the class ${JSON.stringify(classes.at(-1))}${byFrequency ? ', which was the rarest' : ''}. Check that, the target and all payloads.\nholdSeconds is the least time between two changes.`
    : 'Check the target, the range and the fail-safe payload.'
  return set(
    'example',
    { actuators: [actuator] },
    `To command the machines, uncomment this example.\n${checks}`,
  )
}
