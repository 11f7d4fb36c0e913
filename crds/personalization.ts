// spec.personalization of a FederatedRound: each node keeps some parameters, or a whole second model, to itself.
import { z } from 'zod'
import { PERSONALIZATIONS } from '#training/configuration.ts'
import { meaningsOf, memberRules, membersOf, typesOf } from './members.ts'
import { validations } from './rules.ts'

export const Personalization = z
  .object({
    type: typesOf(PERSONALIZATIONS).describe(meaningsOf(PERSONALIZATIONS)),
    ...membersOf(PERSONALIZATIONS),
  })
  .meta(validations(...memberRules(PERSONALIZATIONS)))
  .describe(
    'Trains a personalized model on each node. Metrics then refer to these models; the global model is published. Immutable.',
  )
