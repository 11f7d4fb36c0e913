// An EdgeModel's status.history reveals data loss. Its spec.recovery holds the user's decisions after a loss.
import * as z from 'zod'
import { patternString, rule, validations } from '../common/rules.ts'
import { ImportsStatus } from './source.ts'

/** Condition reasons that show that an EdgeModel is waiting for recovery or for the user's decision. */
export const RECOVERY_REASONS = ['HubDataLost', 'AdoptionRequired'] as const

const uid = (): z.ZodString =>
  patternString(/^[A-Za-z0-9-]{1,64}$/, 64, 'the UID shown in the Stalled condition')

export const Recovery = z
  .object({
    adopt: uid()
      .optional()
      .describe(
        "UID of an earlier EdgeModel with the same name. This EdgeModel takes over the earlier one's versions, from the hub or from the nodes.",
      ),
    discard: uid()
      .optional()
      .describe(
        'UID of an earlier EdgeModel with the same name. Its versions are deleted, and version numbers start again at 1.',
      ),
    skipVersions: z
      .array(z.int().min(1).max(2147483647))
      .max(100)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe(
        'Versions that the hub has lost and should stop trying to recover. Nodes roll back to the newest remaining version.',
      ),
  })
  .meta(
    validations(
      rule(
        '!has(self.adopt) || !has(self.discard) || self.adopt != self.discard',
        'adopt and discard name the same UID: remove one',
        {
          fieldPath: '.discard',
        },
      ),
    ),
  )
  .describe(
    'Tells the hub how to continue if it has lost versions (`HubDataLost`), or if versions of an earlier EdgeModel with the same name exist (`AdoptionRequired`). You can leave these fields in Git afterward, because each affects only the UID or the versions that it names.',
  )

export const HistoryStatus = z
  .object({
    uid: z
      .string()
      .max(64)
      .describe("The EdgeModel UID in the versions' signatures. Adopted versions keep the earlier UID."),
    revision: z
      .int()
      .min(0)
      .describe(
        "A counter that increases whenever a version is published, becomes stable or is rejected. If the hub's own counter is lower, the hub has lost data.",
      ),
    highestVersion: z.int().min(0).describe('Highest version ever published. Numbers are never reused.'),
    lostVersions: z
      .array(z.int().min(1))
      .max(20)
      .optional()
      .describe('Versions that the hub has lost and no node has sent back yet. At most the newest 20.'),
    imports: ImportsStatus.optional(),
  })
  .describe('Lets the hub detect that its volume was emptied or restored from a backup.')
