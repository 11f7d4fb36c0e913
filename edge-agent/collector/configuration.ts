// Schema of TRIBUTARY_COLLECTION: the DeviceProfile's sensors and actuators, plus their models' input columns.
import { AggregateKind, ReadingRules } from '#data-readers/readings/rules.ts'
import * as z from 'zod'

import { Actuator } from './actuators/settings.ts'
import { FrameSettings } from './frames/settings.ts'
import { CameraSettings } from './sources/camera/settings.ts'
import { MqttSettings } from './sources/mqtt/settings.ts'
import { OpcUaSettings } from './sources/opcua/settings.ts'
import { ReportingSettings } from './twins/settings.ts'
import { OfferSettings } from '../offers/settings.ts'
import { SettingsError } from '../settings-error.ts'

const Property = z.strictObject({
  name: z.string().min(1).max(63),
  field: z.string().min(1).max(256).optional(),
  index: z.int().min(0).optional(),
  values: z
    .array(z.strictObject({ text: z.string(), value: z.number() }))
    .max(64)
    .optional(),
  scale: z.number().default(1),
  offset: z.number().default(0),
  minimum: z.number().optional(),
  maximum: z.number().optional(),
  default: z.number().optional(),
  carryForwardSeconds: z.int().min(1).optional(),
  median: z.int().min(3).max(15).optional(),
  aggregate: AggregateKind.default('Mean'),
  ...ReadingRules.pick({ validRange: true, whenMissing: true }).shape,
})
export type Property = z.infer<typeof Property>

function hasUniqueNames(properties: readonly Property[]): boolean {
  return new Set(properties.map(({ name }) => name.toLowerCase())).size === properties.length
}

const Sensor = z
  .strictObject({
    name: z.string().min(1).max(63),
    mqtt: MqttSettings.optional(),
    opcua: OpcUaSettings.optional(),
    camera: CameraSettings.optional(),
    /** Set if the sensor delivers JPEG frames, from `camera` or `mqtt`. It then has no properties. */
    frames: FrameSettings.optional(),
    device: z.string().min(1).max(256).optional(),
    timestamp: z.string().min(1).max(256).optional(),
    timeZone: z.string().min(1).max(64).optional(),
    format: z.enum(['JSON', 'SenML', 'Influx', 'SparkplugB']).optional(),
    batch: z.string().min(1).max(256).optional(),
    quality: z
      .strictObject({ field: z.string().min(1).max(256), good: z.array(z.string()).optional() })
      .optional(),
    requestRebirth: z.boolean().optional(),
    stepSeconds: z.int().min(1).optional(),
    properties: z
      .array(Property)
      .min(1)
      .max(256)
      .refine(hasUniqueNames, 'two names differ only in case, which SQLite column names cannot')
      .default([]),
    retentionSeconds: z.int().min(1),
    maximumBytes: z.int().min(1),
  })
  .refine(
    ({ frames, properties }) => (frames === undefined) === properties.length > 0,
    'expected either properties or frames',
  )
export type Sensor = z.infer<typeof Sensor>

export const CollectionConfiguration = z
  .strictObject({
    sensors: z.array(Sensor).max(16),
    actuators: z.array(Actuator).max(16).default([]),
    /** Set if the agent requires TLS or tokens. `secret` names the directory with the certificates and tokens. */
    agent: z.strictObject({ secret: z.string().min(1).max(253), tls: z.boolean() }).optional(),
    offers: OfferSettings.optional(),
    reporting: ReportingSettings.optional(),
  })
  .refine(({ sensors, offers }) => sensors.length > 0 || offers !== undefined, {
    path: ['sensors'],
    error: 'expected a sensor, or offers',
  })
export type CollectionConfiguration = z.infer<typeof CollectionConfiguration>

/** Throws a SettingsError. */
export function parseCollectorConfig(text: string): CollectionConfiguration {
  try {
    return CollectionConfiguration.parse(JSON.parse(text))
  } catch (error) {
    const problem = error instanceof z.ZodError ? z.prettifyError(error) : String(error)
    throw new SettingsError(`environment: TRIBUTARY_COLLECTION: ${problem}`)
  }
}
