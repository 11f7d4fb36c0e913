// The values that allow container trainers. The operator parses the same entries in allowed-trainers.ts.
import { z } from 'zod'
import { NAMESPACE_PATTERN } from '#operator/federated-round/allowed-trainers.ts'
import { IMAGE_PATTERN, IMAGE_PATTERN_HINT } from '#operator/federated-round/image-pattern.ts'

const Entry = z.strictObject({
  image: z.string().min(1).max(512).describe('Image, by tag, by digest or as a pattern with *.'),
  namespaces: z
    .array(z.string().regex(NAMESPACE_PATTERN))
    .min(1)
    .describe('Namespaces whose campaigns may use the image, or * for all.'),
  command: z
    .array(z.string())
    .min(1)
    .optional()
    .describe("The only command that is allowed. Default: only the image's own entrypoint."),
  anyCommand: z
    .boolean()
    .optional()
    .describe("If true, campaigns' authors may run any command in the image."),
  supplementalGroups: z
    .array(z.int().min(1).max(2147483647))
    .optional()
    .describe('Group IDs that campaigns may ask for.'),
})

export const Trainers = z
  .strictObject({
    allowed: z
      .array(Entry)
      .default([])
      .describe(
        'Container trainers that campaigns may run: entries with image and namespaces, and optionally command or anyCommand, and supplementalGroups. An allowed trainer is trusted with every data set that sets allowTrainers. Empty: only the built-in engine.',
      ),
  })
  .prefault({})
  .describe("Users' own training programs, which run beside Tributary's container in training pods.")

/** Defines what `tributary.allowedTrainers` in text/_helpers.tpl checks images against, so that the chart and the operator cannot disagree. */
export const imagePatternTemplate = (): string =>
  `{{- define "tributary.trainerImagePattern" -}}\n${IMAGE_PATTERN.source}\n{{- end -}}\n\n` +
  `{{- define "tributary.trainerImageHint" -}}\n${IMAGE_PATTERN_HINT}\n{{- end -}}\n`
