// Validates the operator's statement of which twins a DeviceProfile may have.
import * as z from 'zod'
import { parseRequest } from '#federation/coordinator/errors.ts'
import type { ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import type { DatasetReport, TwinPlan } from '#federation/wire/generated/tributary.ts'

const Name = z.string().regex(/^[^/]{1,253}$/, 'must be a name without a slash')

export const ValidPlan = z.object({
  // Also the name of a file.
  uid: z.string().regex(/^[A-Za-z0-9-]{1,64}$/, 'is not a valid DeviceProfile UID'),
  namespace: Name,
  name: Name,
  digest: z.string().max(128),
  datasets: z.array(z.object({ name: Name, model: Name })).max(32),
  nodes: z.array(Name),
  daemonSet: z.string().max(512),
})
export type ValidPlan = z.infer<typeof ValidPlan>

export function validateTwinPlan(plan: TwinPlan): ValidPlan {
  return parseRequest(ValidPlan, plan, 'PlanInvalid', 'twin plan')
}

/** The API server cuts a generated name's prefix to this length, and appends five characters. */
const MAX_PREFIX = 58
const SUFFIX = 5

/** Training pods and other profiles' collectors have the same namespace and service account, but other names. */
export function isPodOf(
  { daemonSet }: ValidPlan,
  { podName = '' }: Pick<ReviewedIdentity, 'podName'>,
): boolean {
  return podName.slice(0, -SUFFIX) === `${daemonSet}-`.slice(0, MAX_PREFIX)
}

export function hasSource(
  { datasets }: ValidPlan,
  { name, model }: Pick<DatasetReport, 'name' | 'model'>,
): boolean {
  return datasets.some((each) => each.name === name && each.model === model)
}
