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
        'UID of an earlier EdgeModel with this name, whose versions are adopted from the hub or the nodes.',
      ),
    discard: uid()
      .optional()
      .describe(
        'UID of an earlier EdgeModel with this name, whose versions are deleted. Numbering restarts at 1.',
      ),
    skipVersions: z
      .array(z.int().min(1).max(2147483647))
      .max(100)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe(
        'Lost versions that the hub should stop waiting for. Nodes roll back to the newest remaining version.',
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
    'Resolves `HubDataLost` and `AdoptionRequired`. Each field names the UID or the versions that it applies to, so it is safe to leave in Git.',
  )

export const HistoryStatus = z
  .object({
    uid: z
      .string()
      .max(64)
      .describe('UID that the versions are signed for. After adoption, the UID of the earlier EdgeModel.'),
    revision: z
      .int()
      .min(0)
      .describe(
        'Increases with each new, stable or rejected version. A hub with a lower revision has lost data.',
      ),
    highestVersion: z.int().min(0).describe('Highest version ever published. Numbers are never reused.'),
    lostVersions: z
      .array(z.int().min(1))
      .max(20)
      .optional()
      .describe('The newest 20 versions that the hub has lost and no node has uploaded.'),
    imports: ImportsStatus.optional(),
  })
  .describe('Lets the hub detect that its volume was emptied or restored from a backup.')
