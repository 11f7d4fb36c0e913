// spec.hierarchy of a FederatedRound: whether updates go to the hub directly or through a zone's controller.
import * as z from 'zod'
import { strategyType, acceptsSums } from './aggregation.ts'
import { LabelKey, LabelSelector, ObjectName, ResourceRequirements } from '../common/kubernetes.ts'
import { memberRequiresType } from '../common/unions.ts'
import { rule, seconds, validations, type Rule } from '../common/rules.ts'

export const DEFAULT_ZONE_LABEL = 'topology.kubernetes.io/zone'
const PERCENTAGE = /^([1-9][0-9]?|100)%$/

const CountOrPercentage = z.union([z.int().min(1).max(10000), z.string().max(4).regex(PERCENTAGE)]).meta({
  'x-kubernetes-int-or-string': true,
  ...validations(
    rule(
      `type(self) == int ? int(self) >= 1 && int(self) <= 10000 : string(self).matches(r'${PERCENTAGE.source}')`,
      'must be a number from 1 to 10000, or a percentage from 1% to 100%',
      { value: 'string(self)' },
    ),
  ),
})

const Controller = z
  .object({
    nodeSelector: LabelSelector.optional().describe(
      "Selects the nodes that may run their zone's edge controller. If unset, any node in the zone may run it, even a node that does not train.",
    ),
    port: z
      .int()
      .min(1024)
      .max(65535)
      .optional()
      .describe(
        'Host port on which the edge controller listens. If unset, the controller picks a free port and announces it. With a fixed port, a node can run only one controller at a time.',
      ),
    resources: ResourceRequirements.prefault({
      requests: { cpu: '100m', memory: '192Mi' },
      limits: { memory: '512Mi' },
    }).describe('Resources of the controller.'),
    priorityClassName: ObjectName.optional().describe(
      "PriorityClass of the edge controllers' pods. All updates of a zone pass through its controller. If unset, the cluster's default applies.",
    ),
    lostAfterSeconds: seconds(0, 604800)
      .default(60)
      .describe(
        "An edge controller counts as lost once its node has not been Ready, and the hub has not heard from it, for this many seconds. Kubernetes first takes about 50 s to mark an unreachable node as not Ready. If the node is deleted, the controller is lost at once. The field also limits how long a controller's pod may fail to start, for example in a crash loop. That limit is at least a minute, and doubles each time the zone's controller is replaced, up to an hour.",
      ),
    whenLost: z
      .enum(['Replace', 'UseHub'])
      .default('Replace')
      .describe(
        "What happens when an edge controller is lost. Replace: it moves to another node in the zone, if there is one. UseHub: the zone's nodes connect directly to the hub until the controller is back.",
      ),
  })
  .prefault({})
  .describe('Placement of the edge controllers. Changes apply only to newly placed controllers.')

const Zones = z.object({
  nodeLabel: LabelKey.default(DEFAULT_ZONE_LABEL).describe(
    "Node label whose value names the node's zone. Nodes without such a value connect directly to the hub. Immutable.",
  ),
  minUpdates: CountOrPercentage.default(1).describe(
    "Quorum of a zone: the updates that it needs, as a number or a percentage. With 50%, a zone that has 5 nodes in the round needs 3 updates. A zone never needs more updates than it has nodes in the round. A zone that misses its quorum at its deadline sends nothing. With lateUpdates Carry or Discount, the zone's updates then count in a later round.",
  ),
  deadlineSeconds: seconds(1, 604799)
    .optional()
    .describe(
      'Seconds from the start of a round until a zone closes with the updates received so far. Must be less than completion.deadlineSeconds, so that the zone has time to upload its sum. Default: 80 % of completion.deadlineSeconds.',
    ),
  controller: Controller,
})

export const Hierarchy = z
  .object({
    type: z
      .enum(['Flat', 'Zones'])
      .default('Flat')
      .describe(
        'Flat: all nodes send their updates to the hub. Zones: nodes send their updates to the edge controller of their zone, which forwards only their weighted sum.',
      ),
    zones: Zones.optional().describe('Settings for type Zones.'),
  })
  .meta(validations(...memberRequiresType('Zones')))
  .prefault({})
  .describe('Whether updates go through zones to the hub. `type` and zones.nodeLabel are immutable.')

type Hierarchy = z.output<typeof Hierarchy>
export type Zones = z.output<typeof Zones>

/** The zone settings with defaults applied; undefined for a flat campaign. */
export function getZoneSettings({ type, zones }: Hierarchy): Zones | undefined {
  return type === 'Zones' ? (zones ?? Zones.parse({})) : undefined
}

const deadline = 'self.hierarchy.zones.deadlineSeconds'
const label = (self: string): string =>
  `(has(${self}.hierarchy.zones) ? ${self}.hierarchy.zones.nodeLabel : '${DEFAULT_ZONE_LABEL}')`

export const hierarchyRules: Rule[] = [
  rule(
    `${label('self')} == ${label('oldSelf')}`,
    'hierarchy.zones.nodeLabel cannot be changed: create another FederatedRound',
    { fieldPath: '.hierarchy' },
  ),
  rule(
    `self.hierarchy.type != 'Zones' || ${acceptsSums.cel}`,
    `this strategy needs individual updates: hierarchy.type Zones supports ${acceptsSums.types}`,
    { fieldPath: '.hierarchy.type', value: strategyType },
  ),
  rule(
    `!has(self.hierarchy.zones) || !has(${deadline}) || ${deadline} < self.completion.deadlineSeconds`,
    'hierarchy.zones.deadlineSeconds must be less than completion.deadlineSeconds: a zone must upload before the round closes',
    { fieldPath: '.hierarchy.zones.deadlineSeconds' },
  ),
]

export function getZoneDeadline({ deadlineSeconds }: Zones, roundSeconds: number): number {
  return deadlineSeconds ?? Math.max(1, Math.floor(roundSeconds * 0.8))
}
