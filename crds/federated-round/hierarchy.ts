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
      'Nodes that may run the controller of their zone. If unset, any node in the zone, even one that does not train.',
    ),
    port: z
      .int()
      .min(1024)
      .max(65535)
      .optional()
      .describe(
        'Host port on which the controller listens. If unset, it picks and announces a free port. With a fixed port, a node can run only one controller at a time.',
      ),
    resources: ResourceRequirements.prefault({
      requests: { cpu: '100m', memory: '192Mi' },
      limits: { memory: '512Mi' },
    }).describe('Resources of the controller.'),
    priorityClassName: ObjectName.optional().describe(
      "PriorityClass of the controllers, on which their zones' updates depend. If unset, the cluster's default applies.",
    ),
    lostAfterSeconds: seconds(0, 604800)
      .default(60)
      .describe(
        'A controller counts as lost after this many seconds in which its node is not Ready and it is disconnected from the hub. Kubernetes needs about 50 s to notice an unreachable node. A deleted node is lost immediately. A pod that cannot start (image pull failure, crash loop) gets the same timeout, but at least a minute. That timeout doubles with each new placement, up to an hour.',
      ),
    whenLost: z
      .enum(['Replace', 'UseHub'])
      .default('Replace')
      .describe(
        'Replace: move the controller to another node in the zone, if any. UseHub: the nodes connect directly to the hub until it is back.',
      ),
  })
  .prefault({})
  .describe('Placement of the edge controllers. Changes apply only to newly placed controllers.')

const Zones = z.object({
  nodeLabel: LabelKey.default(DEFAULT_ZONE_LABEL).describe(
    'Node label whose value is the zone. Nodes without a value connect directly to the hub. Immutable.',
  ),
  minUpdates: CountOrPercentage.default(1).describe(
    'Quorum of a zone: a number of updates, or a percentage (rounded up) of its selected nodes, capped at the number selected. A zone below quorum at its deadline sends nothing; with lateUpdates Carry or Discount its updates count in a later round.',
  ),
  deadlineSeconds: seconds(1, 604799)
    .optional()
    .describe(
      'Seconds from the start of a round until a zone closes with the updates received so far. Must be less than completion.deadlineSeconds, to leave time for the upload. Defaults to 80 % of it.',
    ),
  controller: Controller,
})

export const Hierarchy = z
  .object({
    type: z
      .enum(['Flat', 'Zones'])
      .default('Flat')
      .describe(
        'Flat: all nodes send updates to the hub. Zones: nodes send them to the edge controller of their zone, which merges them and forwards one intermediate update.',
      ),
    zones: Zones.optional().describe('Parameters of type Zones.'),
  })
  .meta(validations(...memberRequiresType('Zones')))
  .prefault({})
  .describe('Aggregation topology. type and zones.nodeLabel are immutable.')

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
    `self.hierarchy.type == oldSelf.hierarchy.type && ${label('self')} == ${label('oldSelf')}`,
    'hierarchy.type and hierarchy.zones.nodeLabel cannot be changed: create another FederatedRound',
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
