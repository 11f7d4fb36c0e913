// spec.personalization of a FederatedRound: each node has private parameters or a private second model.
import * as z from 'zod'
import { PERSONALIZATIONS } from '#training/configuration.ts'
import { describeTypes, memberRules, memberSchemas, typeEnum } from '../common/unions.ts'
import { rule, type Rule, validations } from '../common/rules.ts'

export const SERVED_MODELS = ['Global', 'Personalized'] as const

export const Personalization = z
  .object({
    type: typeEnum(PERSONALIZATIONS).describe(describeTypes(PERSONALIZATIONS)),
    ...memberSchemas(PERSONALIZATIONS),
    serve: z
      .enum(SERVED_MODELS)
      .optional()
      .describe(
        "Which model the agents serve for this campaign's versions. Global: the published file. Personalized: each agent inserts its node's own parameters into the published file. These parameters never leave the node. A node that has none serves the global model. Default: Personalized for LocalParameters, and Global for Ditto.",
      ),
  })
  .meta(validations(...memberRules(PERSONALIZATIONS)))
  .describe(
    "Trains a personalized model on each node. The campaign's metrics then describe the personalized models, but the published version is the global model. Immutable.",
  )

const servesGlobal =
  "!has(self.personalization) || !has(self.personalization.serve) || self.personalization.serve != 'Personalized'"
export const personalizationRules: Rule[] = [
  rule(
    `${servesGlobal} || self.publish != 'Never'`,
    'personalization.serve Personalized needs a published version: remove it, or change publish',
    { fieldPath: '.publish', value: 'self.publish' },
  ),
  rule(
    `${servesGlobal} || self.personalization.type != 'Ditto' || !has(self.training) || !has(self.training.adapters)`,
    'Ditto models with adapters cannot be served, because the published file has the global adapters merged in: use LocalParameters or remove training.adapters',
    { fieldPath: '.personalization.serve' },
  ),
]

export function servesPersonalized(spec: {
  personalization?: z.infer<typeof Personalization> | undefined
}): boolean {
  return spec.personalization?.serve === 'Personalized'
}
