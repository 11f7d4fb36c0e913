// What a person decides when the hub cannot recover an EdgeModel by itself, and the part of the status that makes recovery possible.
import { z } from 'zod'
import { matching, rule, validations } from './rules.ts'

/** Of an EdgeModel that waits for a recovery, or for a person's decision about one. */
export const RECOVERY_REASONS = ['HubDataLost', 'AdoptionRequired'] as const

const uid = (): z.ZodString =>
  matching(/^[A-Za-z0-9-]{1,64}$/, 64, 'the UID that the condition Stalled names')

export const Recovery = z
  .object({
    adopt: uid()
      .optional()
      .describe(
        'UID of an earlier EdgeModel with this name. This one continues its versions, from the hub or from the nodes.',
      ),
    discard: uid()
      .optional()
      .describe(
        'UID of an earlier EdgeModel with this name. Its versions are deleted, and this one starts from version 1.',
      ),
    skipVersions: z
      .array(z.int().min(1).max(2147483647))
      .max(100)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe(
        'Versions that the hub has lost and should stop waiting for. Nodes roll back to the newest version that is left.',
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
    'Answers to `HubDataLost` and `AdoptionRequired`. Each field names its target, so it can stay in Git afterwards.',
  )

export const HistoryStatus = z
  .object({
    uid: z
      .string()
      .max(64)
      .describe(
        'UID that the versions are signed for. After an adoption it is that of the earlier EdgeModel.',
      ),
    revision: z
      .int()
      .min(0)
      .describe('Grows with each new, stable or rejected version. A hub with a lower one has lost data.'),
    highestVersion: z
      .int()
      .min(0)
      .describe('Highest version that was ever published. No number is used twice.'),
    lostVersions: z
      .array(z.int().min(1))
      .max(20)
      .optional()
      .describe('Versions that the hub has lost and no node has uploaded, the newest 20.'),
  })
  .describe('Lets the hub detect that its volume was emptied or restored from a backup.')
