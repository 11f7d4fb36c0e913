// spec.personalization of a FederatedRound: each node has private parameters or a private second model.
import { z } from 'zod'
import { PERSONALIZATIONS } from '#training/configuration.ts'
import { describeTypes, memberRules, memberSchemas, typeEnum } from '../common/unions.ts'
import { validations } from '../common/rules.ts'

export const Personalization = z
  .object({
    type: typeEnum(PERSONALIZATIONS).describe(describeTypes(PERSONALIZATIONS)),
    ...memberSchemas(PERSONALIZATIONS),
  })
  .meta(validations(...memberRules(PERSONALIZATIONS)))
  .describe(
    'Trains a personalized model on each node. Metrics then refer to these models; the global model is published. Immutable.',
  )
