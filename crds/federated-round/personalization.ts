// spec.personalization of a FederatedRound: each node has private parameters or a private second model.
import * as z from 'zod'
import { PERSONALIZATIONS } from '#training/configuration.ts'
import { describeTypes, memberRules, memberSchemas, typeEnum } from '../common/unions.ts'
import { validations } from '../common/rules.ts'

export const Personalization = z
  .object({
    type: typeEnum(PERSONALIZATIONS).describe(describeTypes(PERSONALIZATIONS)),
    ...memberSchemas(PERSONALIZATIONS),
    // No default: it would change the spec digest of existing campaigns.
    serve: z
      .enum(['Global', 'Personalized'])
      .optional()
      .describe(
        "The model that agents serve for this campaign's versions. Global (if omitted): the published file. Personalized: the published file with the node's own parameters, which stay on the node; nodes without any serve the global model.",
      ),
  })
  .meta(validations(...memberRules(PERSONALIZATIONS)))
  .describe(
    'Trains a personalized model on each node. Metrics then refer to these models; the global model is published. Immutable.',
  )

export function servesPersonalized(spec: {
  personalization?: z.infer<typeof Personalization> | undefined
}): boolean {
  return spec.personalization?.serve === 'Personalized'
}
