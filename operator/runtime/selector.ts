// Matches labels against a metav1.LabelSelector. Pure.
import type { LabelSelector } from '#crds/common/kubernetes.ts'

type Labels = Readonly<Record<string, string>>

/** An empty or absent selector matches everything. */
export function matchesSelector(selector: LabelSelector | undefined, labels: Labels): boolean {
  if (!selector) return true
  const equal = Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value)
  return (
    equal && (selector.matchExpressions ?? []).every((requirement) => meetsRequirement(requirement, labels))
  )
}

function meetsRequirement(
  requirement: NonNullable<LabelSelector['matchExpressions']>[number],
  labels: Labels,
): boolean {
  const value = labels[requirement.key]
  switch (requirement.operator) {
    case 'Exists':
      return value !== undefined
    case 'DoesNotExist':
      return value === undefined
    case 'In':
      return value !== undefined && (requirement.values ?? []).includes(value)
    case 'NotIn':
      return value === undefined || !(requirement.values ?? []).includes(value)
  }
}
