// Kubernetes API types that the three kinds embed, with their upstream names. Bounds keep CEL rules cheap.
import * as z from 'zod'
import type { ProblemDetails } from '../problems/details.ts'
import { patternString, rule, validations } from './rules.ts'

/** A qualified label key: an optional DNS prefix and a name. */
const LABEL_KEY = /^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$/

export const LabelKey = patternString(LABEL_KEY, 317, 'a label key such as site or example.com/site')

const LabelValue = patternString(
  /^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$/,
  63,
  'a label value: letters, digits, -, _ and ., or empty',
)

export const LabelSelectorRequirement = z
  .object({
    key: LabelKey.describe('Label key that the requirement applies to.'),
    operator: z
      .enum(['In', 'NotIn', 'Exists', 'DoesNotExist'])
      .describe('How the key is compared with the values.'),
    values: z
      .array(LabelValue)
      .max(64)
      .optional()
      .describe('Values for In and NotIn; must be absent for Exists and DoesNotExist.'),
  })
  .meta(
    validations(
      rule(
        "(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)",
        'operators In and NotIn require values; Exists and DoesNotExist must have none',
      ),
    ),
  )

/**
 * Server-side apply replaces such an object as a whole. If it merges an object and the last key goes, it produces null
 * and rejects that, so a manifest could not return to `{}` (kubernetes/kubernetes#135841). Avoid it on an object
 * with several defaults: a manifest that omits them would conflict with the stored object after a restore.
 */
export const ATOMIC = { 'x-kubernetes-map-type': 'atomic' }

export const LabelSelector = z
  .object({
    matchLabels: z
      .record(z.string().max(317), LabelValue)
      .meta({
        maxProperties: 64,
        ...validations(
          rule(
            `self.all(key, size(key) <= 317 && key.matches(r'${LABEL_KEY.source}'))`,
            'every key must be a label key such as site or example.com/site',
          ),
        ),
      })
      .optional()
      .describe('Labels that a node must have, with these values.'),
    matchExpressions: z
      .array(LabelSelectorRequirement)
      .max(32)
      .optional()
      .describe('Requirements that a node must all meet.'),
  })
  .meta(ATOMIC)
export type LabelSelector = z.infer<typeof LabelSelector>

export const Condition = z.object({
  type: z.string().max(316).describe('Type of the condition, in CamelCase.'),
  status: z.enum(['True', 'False', 'Unknown']).describe('Status of the condition.'),
  observedGeneration: z
    .int()
    .min(0)
    .optional()
    .describe('metadata.generation that the condition was computed for.'),
  lastTransitionTime: z.iso.datetime().describe('When the status last changed.'),
  reason: z
    .string()
    .min(1)
    .max(1024)
    .describe('Reason of the last transition, in CamelCase; docs/reference/api.md lists them.'),
  message: z.string().max(32768).describe('Human-readable details.'),
})
export type Condition = z.infer<typeof Condition> & { details?: ProblemDetails | undefined }

const listByType = <Item extends z.ZodType>(item: Item): z.ZodArray<Item> =>
  z
    .array(item)
    .max(32)
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['type'] })

export const Conditions = listByType(Condition)

export const withDetails = (details: z.ZodType<ProblemDetails>): z.ZodType<Condition[]> =>
  listByType(
    Condition.extend({
      details: details.optional().describe('The facts of the message, in machine-readable form.'),
    }),
  )

export const ObservedGeneration = z
  .int()
  .min(-1)
  .optional()
  .describe('metadata.generation that this status was computed for; -1 until first reconciled.')

export const Toleration = z
  .object({
    key: z
      .string()
      .max(317)
      .optional()
      .describe('Taint key that the toleration applies to. If unset, matches all keys.'),
    operator: z
      .enum(['Exists', 'Equal'])
      .optional()
      .describe("Relationship to the taint's value. Defaults to Equal."),
    value: z.string().max(63).optional().describe('Taint value for operator Equal.'),
    effect: z
      .enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute'])
      .optional()
      .describe('Taint effect to match. If unset, matches all.'),
    tolerationSeconds: z
      .int()
      .optional()
      .describe('Seconds that a NoExecute taint is tolerated. If unset, forever.'),
  })
  .meta(
    validations(
      rule(
        "!has(self.value) || self.value == '' || !has(self.operator) || self.operator == 'Equal'",
        'operator Exists takes no value',
        { fieldPath: '.value' },
      ),
      rule(
        "(has(self.key) && self.key != '') || (has(self.operator) && self.operator == 'Exists')",
        'without a key, operator must be Exists: it then tolerates every taint',
        { fieldPath: '.operator' },
      ),
      rule(
        "!has(self.tolerationSeconds) || (has(self.effect) && self.effect == 'NoExecute')",
        'tolerationSeconds requires effect NoExecute',
        { fieldPath: '.tolerationSeconds' },
      ),
    ),
  )
export type Toleration = z.infer<typeof Toleration>

const QUANTITY = /^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$/

/** resource.Quantity; accepts both `cpu: 2` and `cpu: 500m`. */
export const Quantity = z
  .union([z.int().min(0), z.string().max(32).regex(QUANTITY)])
  .meta({ 'x-kubernetes-int-or-string': true, pattern: QUANTITY.source })
  .transform(String)

const ResourceList = z.record(z.string().max(253), Quantity).meta({
  maxProperties: 16,
  ...validations(
    rule(
      "self.all(name, name in ['cpu', 'memory', 'ephemeral-storage'] || name.contains('/'))",
      'a resource must be cpu, memory, ephemeral-storage or a qualified name such as nvidia.com/gpu',
    ),
  ),
})

/** Rejects a resource request that exceeds its limit. Otherwise pod creation would fail later, unnoticed. */
const withinLimit = (name: string) => {
  const text = (list: string) => `string(self.${list}['${name}'])`
  const quantity = (list: string) => `quantity(${text(list)})`
  const given = ['requests', 'limits']
    .map((list) => `has(self.${list}) && '${name}' in self.${list} && isQuantity(${text(list)})`)
    .join(' && ')
  return rule(
    `!(${given}) || ${quantity('requests')}.compareTo(${quantity('limits')}) <= 0`,
    `requests.${name} must not exceed limits.${name}`,
    { fieldPath: '.requests' },
  )
}

/** corev1.ResourceRequirements without claims. */
export const ResourceRequirements = z
  .object({
    requests: ResourceList.optional().describe('Guaranteed resources, such as cpu: 500m, memory: 256Mi.'),
    limits: ResourceList.optional().describe('Maximum resources allowed.'),
  })
  .meta({ ...ATOMIC, ...validations(withinLimit('cpu'), withinLimit('memory')) })
export type ResourceRequirements = z.infer<typeof ResourceRequirements>

/** An absolute host path without hidden or parent directory segments. */
export const HOST_PATH = /^(\/[A-Za-z0-9_-][A-Za-z0-9._-]*)+$/

export const ObjectName = patternString(
  /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/,
  253,
  'a name: lower-case letters, digits, - and .',
)
