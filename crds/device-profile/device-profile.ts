// DeviceProfile: a class of edge nodes and the location of their training data.
import * as z from 'zod'
import { Attention, ProfileDetails } from '../problems/details.ts'
import { Actuators, actuatorRules } from './actuators.ts'
import { Dataset } from './dataset.ts'
import { LabelSelector, ObservedGeneration, withDetails } from '../common/kubernetes.ts'
import { rule, validations } from '../common/rules.ts'
import { Link } from './link.ts'
import { Microcontrollers } from './microcontrollers.ts'
import { Sensors } from './sensors.ts'
import { TwinsStatus, listReports } from './twins.ts'

export const DeviceProfileSpec = z
  .object({
    nodeSelector: LabelSelector.describe(
      'Nodes that belong to the profile. An empty selector matches every node.',
    ),
    includeSites: z
      .boolean()
      .optional()
      .describe(
        "If true, nodeSelector also matches the Sites that allow this namespace. A site's owner chooses the paths of each data set. A site ignores this profile's sensors and actuators, and runs only those that its owner has configured. Default: false.",
      ),
    datasets: z
      .array(Dataset)
      .max(32)
      // zod omits `default` from the CRD if the items have a transform, as quantities do.
      .prefault([])
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
      .describe('Data sets on these nodes, by name.'),
    sensors: Sensors,
    actuators: Actuators,
    microcontrollers: Microcontrollers.optional(),
    link: Link.optional(),
  })
  .meta(
    validations(
      rule(
        'self.datasets.all(d, !has(d.sensor) || (has(self.sensors) && self.sensors.exists(s, s.name == d.sensor)))',
        'sensor must name an entry of sensors',
        { fieldPath: '.datasets' },
      ),
      ...actuatorRules,
    ),
  )
  .describe('Desired state.')
export type DeviceProfileSpec = z.output<typeof DeviceProfileSpec>

/** The EdgeModels that a profile refers to. */
export function listModelNames(spec: DeviceProfileSpec): string[] {
  const { actuators = [], microcontrollers } = spec
  const used = [...actuators, ...listReports(spec)].map(({ model }) => model)
  return [...used, ...(microcontrollers?.models ?? []).map(({ name }) => name)]
}

const countsByReason = (what: string) =>
  z
    .record(z.string().max(63), z.int().min(0))
    .optional()
    .meta({ maxProperties: 64 })
    .describe(
      `${what}, counted by reason. The total covers the connected collectors, each since it last started. A count may lag, but is updated at least whenever it doubles.`,
    )

export const MAX_PROBLEM_NODES = 50

const count = (description: string) => z.int().min(0).describe(description)

const sourceFields = {
  name: z.string().max(63).describe('Its name in the spec.'),
  collectors: count('Connected collectors that run it.'),
  failing: count('Connected collectors that report a problem with it.'),
}

const LOST_READINGS =
  'Number of readings that were dropped because they were invalid or late, or because there was no space. The total covers the connected collectors, each since it last started. The number may lag, but is updated at least whenever it doubles.'

const collectorFields = {
  expectedCollectors: count('Ready nodes that should run a collector.').optional(),
  failingCollectors: count(
    'Connected collectors that report a problem with a sensor or actuator.',
  ).optional(),
  droppedReadings: count(LOST_READINGS).optional(),
  sensors: z
    .array(
      z.object({
        ...sourceFields,
        devices: count('Devices that recently sent readings.'),
        droppedReadings: count(LOST_READINGS),
      }),
    )
    .max(16)
    .optional()
    .describe('Counts for each sensor, summed over the connected collectors.'),
  actuators: z
    .array(
      z.object({
        ...sourceFields,
        failSafeNodes: count('Nodes with a device in fail-safe.'),
        failSafeDevices: count('Devices in fail-safe.'),
      }),
    )
    .max(16)
    .optional()
    .describe('Counts for each actuator, summed over the connected collectors.'),
  problemNodes: z
    .array(
      z.object({
        node: z.string().max(253).describe('Name of the node.'),
        source: z
          .string()
          .max(253)
          .optional()
          .describe('The sensor, actuator or offered model that has the problem.'),
        reason: z
          .string()
          .max(64)
          .describe(
            'FailSafe, NodeNotReady, NodeUnreachable, or a reason that the collector or its pod reports.',
          ),
        message: z.string().max(512).describe('Details.'),
      }),
    )
    .max(MAX_PROBLEM_NODES)
    .optional()
    .describe('At most 50 nodes with a problem. Those with a device in fail-safe come first.'),
}

export const DeviceProfileStatus = z
  .object({
    observedGeneration: ObservedGeneration,
    attention: Attention,
    matchedNodes: z.int().min(0).optional().describe('Nodes that match the selector.'),
    readyNodes: z.int().min(0).optional().describe('Nodes that match and are Ready.'),
    collectors: z.int().min(0).optional().describe('Nodes whose collector is connected to the hub.'),
    devices: z
      .int()
      .min(0)
      .optional()
      .describe('Devices that recently sent readings, counted once per sensor.'),
    failSafeDevices: z
      .int()
      .min(1)
      .optional()
      .describe('Devices in fail-safe because predictions stopped, counted per actuator. Omitted if zero.'),
    ...collectorFields,
    skipped: countsByReason('Dropped messages, readings and values'),
    guessed: countsByReason('Stored but uncertain readings and values, such as carried-forward ones'),
    ignored: countsByReason('Rows that actuators did not act on'),
    twins: TwinsStatus.optional(),
    offeredVersions: z
      .array(
        z.object({
          model: z.string().max(253).describe('Name of the EdgeModel.'),
          version: z.int().min(1).describe('The announced version.'),
          nodes: z.int().min(1).describe('Nodes that announce it.'),
        }),
      )
      .max(50)
      .optional()
      .describe('Versions that the connected collectors announce to microcontrollers.'),
    conditions: withDetails(ProfileDetails)
      .optional()
      .describe('Conditions; docs/reference/api.md lists the types and reasons.'),
  })
  .describe('Observed state.')
export type DeviceProfileStatus = z.output<typeof DeviceProfileStatus>
