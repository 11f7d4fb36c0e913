// A plan with `completion` only updates the hub's record of the campaign. It needs no model or training plan, so the
// operator can also send it to a hub that has lost the campaign.
import * as z from 'zod'
import type { CampaignPlan } from '../../wire/generated/tributary.ts'
import { name, uid } from './fields.ts'
import { parsePlan } from './plan.ts'

export const CompletionPlanSchema = z.object({
  uid,
  namespace: name,
  name,
  specDigest: z.string().regex(/^sha256:[0-9a-f]{64}$/, 'is not sha256:<64 hex>'),
  completion: z
    .string()
    .min(1)
    .max(32 * 1024),
})
export type CheckedCompletionPlan = z.infer<typeof CompletionPlanSchema>

export function validateCompletionPlan(plan: CampaignPlan): CheckedCompletionPlan {
  return parsePlan(CompletionPlanSchema, plan, 'campaign completion')
}
