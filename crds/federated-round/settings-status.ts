// status.settings of a FederatedRound. It shows the effective settings, and stores those that must not change.
import * as z from 'zod'
import { GradientClipping, LOSSES } from '#training/configuration.ts'
import { typeEnum } from '../common/unions.ts'
import { SERVED_MODELS } from './personalization.ts'
import { SPLITS } from './training.ts'

/** The release before these defaults depended on other fields. */
export const OLD_DEFAULTS = '0.6'

export const Settings = z
  .object({
    minUpdates: z.int().min(1).optional().describe('The quorum of the current or next round.'),
    offlineSeconds: z
      .int()
      .min(1)
      .optional()
      .describe(
        'completion.offlineSeconds. Omitted if a round waits for an offline node until its deadline.',
      ),
    split: z.enum(SPLITS).optional().describe('evaluation.split. Omitted if Tributary holds out no samples.'),
    loss: typeEnum(LOSSES).optional().describe('training.loss.type.'),
    gradientClipping: z.object(GradientClipping.shape).describe('training.gradientClipping.').optional(),
    serve: z.enum(SERVED_MODELS).optional().describe('personalization.serve.'),
    defaultsOf: z
      .string()
      .max(16)
      .optional()
      .describe(
        `Set to ${OLD_DEFAULTS} if the campaign, or the one that it retrains, began under that release or an earlier one. It keeps the defaults that it began with.`,
      ),
  })
  .describe(
    'The settings that the campaign uses, whether its spec states them or leaves them open. Those of immutable fields are fixed when round 1 starts.',
  )
export type Settings = z.output<typeof Settings>
