// Manual requests in spec.rollout. Each request names a version, so it cannot affect a later rollout.
import * as z from 'zod'
import { rule } from '../common/rules.ts'

const VersionNumber = z.int().min(1).max(2_147_483_647)

const RequestId = z
  .int()
  .min(0)
  .optional()
  .describe('The hub acts on a retry or promote only once. Change this number to make it act again.')

export const REQUESTS = {
  abort: z
    .object({ version: VersionNumber.describe('The version to abort. It must not be stable yet.') })
    .optional()
    .describe(
      'Stops the rollout of a version, and rolls back the nodes that have it. The version stays rejected until you retry or pin it.',
    ),
  reject: z
    .object({
      versions: z
        .array(VersionNumber)
        .max(64)
        .meta({ 'x-kubernetes-list-type': 'set' })
        .describe('Version numbers.'),
    })
    .optional()
    .describe(
      'Versions that no node may serve. If you list the stable version, all nodes roll back to the previous stable version.',
    ),
  retry: z
    .object({ version: VersionNumber.describe('Must be newer than the stable version.'), id: RequestId })
    .optional()
    .describe(
      'Rolls out a rejected, aborted or skipped version again, from the first step. Its earlier failures and gate measurements are cleared.',
    ),
  promote: z
    .object({
      version: VersionNumber.describe('The candidate version.'),
      step: z
        .int()
        .min(1)
        .max(8)
        .optional()
        .describe(
          'The step to end now, counted from 1. If you omit this field or name the last step, the version becomes stable on all nodes.',
        ),
      id: RequestId,
    })
    .optional()
    .describe('Advances a version without waiting for soak time or gates.'),
}

/** A version cannot be pinned or retried while it is also aborted or rejected. */
export const CONTRADICTIONS = ['version', 'retry.version'].flatMap((path) => {
  const field = path.replace('.version', '')
  const options = { fieldPath: `.${path}` }
  return [
    rule(
      `!has(self.${field}) || !has(self.abort) || self.abort.version != self.${path}`,
      'abort names the same version: remove one of the two',
      options,
    ),
    rule(
      `!has(self.${field}) || !has(self.reject) || !(self.${path} in self.reject.versions)`,
      'reject names the same version: remove one of the two',
      options,
    ),
  ]
})
