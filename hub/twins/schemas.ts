// The parameters and JSON of the twins API. Requests are validated by these schemas, and openapi.ts describes them.
import * as z from 'zod'
import { ERRORS, type Reason } from './errors.ts'

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?'
const NOT_A_NAME = 'expected a Kubernetes name'

export const PathParameters = z.object({
  namespace: z
    .string()
    .max(63)
    .regex(new RegExp(`^${LABEL}$`), NOT_A_NAME),
  profile: z
    .string()
    .max(253)
    .regex(new RegExp(`^${LABEL}(\\.${LABEL})*$`), NOT_A_NAME)
    .describe('Name of the DeviceProfile.')
    .optional(),
})

export const PageQuery = z.strictObject({
  limit: z.int().min(1).max(1000).default(500).describe('Maximum number of twins in the page.'),
  continue: z
    .string()
    .max(2048)
    .default('')
    .describe('The `continue` of the previous page. The page starts after this ID, which need not exist.'),
})
export type PageQuery = z.output<typeof PageQuery>

export const NoQuery = z.strictObject({})

const time = (what: string) => z.number().describe(`${what}, in Unix milliseconds on the hub's clock.`)

const TwinKey = z.object({
  id: z.string().describe('PROFILE/DATASET/DEVICE/NODE. Unique within the namespace.'),
  namespace: z.string(),
  profile: z.string().describe('Name of the DeviceProfile.'),
  dataset: z.string(),
  device: z.string().describe('As the sensor names it. Treat it as untrusted text.'),
  node: z.string(),
})

const Prediction = z.object({
  modelVersion: z.int().min(0),
  timeMs: time("When the newest row of the model's input was complete"),
  ageMs: z.int().min(0).describe('Time from timeMs until the hub sent this.'),
  class: z.string().optional().describe('Of a classifier or an autoencoder. Of a forecast: its first step.'),
  classes: z.array(z.string()).optional().describe('Of a forecast of several steps: the class of each.'),
  probabilities: z.record(z.string(), z.number()).optional().describe('Of the most likely classes.'),
  values: z.array(z.number()).optional().describe('Of a model that is no classifier or autoencoder.'),
  score: z.number().optional().describe('Anomaly score of an autoencoder.'),
})

const Actuator = z.object({
  name: z.string(),
  desired: z.string().optional().describe('The payload that the device should have.'),
  delivered: z.string().optional().describe('The payload that the broker or the PLC last acknowledged.'),
  failSafe: z.boolean().describe('Whether the desired payload is the fail-safe one.'),
})

const Twin = TwinKey.extend({
  model: z.string().describe('Name of the EdgeModel.'),
  prediction: Prediction.optional().describe(
    "Absent before the device's first prediction, and after a hub restart until its node reconnects.",
  ),
  actuators: z.array(Actuator),
  stale: z.boolean().describe("True while the node's collector is not connected to the hub."),
  staleSinceMs: time('When the hub noticed').optional(),
}).describe('What the hub knows about one device of one data set on one node.')
export type TwinJson = z.output<typeof Twin>

const Profile = z.object({
  name: z.string(),
  silentNodes: z
    .int()
    .min(0)
    .describe('Nodes that should report but do not. Their twins are stale or missing.'),
})
const profiles = z.array(Profile).describe('The requested DeviceProfiles that have a data set with `report`.')

const Page = z.object({
  items: z.array(Twin).describe('In the order of their IDs.'),
  continue: z
    .string()
    .optional()
    .describe('Present if more twins follow. Pass it as the parameter `continue`.'),
  profiles,
})

const Failure = z.object({ reason: z.enum(Object.keys(ERRORS) as Reason[]), message: z.string() })
const Reset = z.object({})
const Synced = z.object({ profiles })

/** By their names in the OpenAPI description. */
export const SCHEMAS = { Twin, TwinKey, Prediction, Actuator, Profile, Page, Failure, Reset, Synced }

export const EVENTS = {
  reset: {
    data: 'Reset',
    when: 'A snapshot begins. Twins that are not sent again before `synced` are gone.',
  },
  twin: { data: 'Twin', when: 'A twin is part of the snapshot, is new, has changed or has become stale.' },
  removed: { data: 'TwinKey', when: 'A twin is gone. It may be one that this stream has never sent.' },
  synced: { data: 'Synced', when: 'The snapshot is complete, or a resumed stream has reached its start.' },
  profiles: { data: 'Synced', when: 'The profiles or their silent nodes have changed since `synced`.' },
  end: {
    data: 'Failure',
    when: 'The hub closes the stream. Reconnect with a fresh token and Last-Event-ID.',
  },
} as const satisfies Record<string, { data: keyof typeof SCHEMAS; when: string }>
export type EventName = keyof typeof EVENTS
