// Generates labels that make a device without a Node manifest match the folder's node selectors.
import type { LabelSelector } from '#crds/common/kubernetes.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'

/** Always set, so that selecting nodes by hostname works as on a cluster. */
const HOST_NAME = 'kubernetes.io/hostname'

/** Returns undefined if the selectors conflict. */
export function generateLabels(
  device: string,
  selectors: readonly LabelSelector[],
): Record<string, string> | undefined {
  const labels: Record<string, string> = { [HOST_NAME]: device }
  for (const { matchLabels = {} } of selectors) Object.assign(labels, matchLabels)
  for (const { key, operator, values = [] } of selectors.flatMap(
    ({ matchExpressions = [] }) => matchExpressions,
  )) {
    if (operator === 'Exists') labels[key] ??= ''
    else if (operator === 'In') labels[key] ??= values[0] ?? ''
  }
  return selectors.every((selector) => matchesSelector(selector, labels)) ? labels : undefined
}

function listHostRequirements({ matchLabels = {}, matchExpressions = [] }: LabelSelector) {
  const host = matchLabels[HOST_NAME]
  return [
    ...matchExpressions.filter(({ key }) => key === HOST_NAME),
    ...(host === undefined ? [] : [{ key: HOST_NAME, operator: 'In' as const, values: [host] }]),
  ]
}

/** The hostnames that the selector includes or excludes. */
export function listHostNames(selector: LabelSelector): string[] {
  return listHostRequirements(selector).flatMap(({ values = [] }) => values)
}

/** Whether the selector names some of the devices by their hostname, in a way that leaves this one out. */
export function excludesDevice(selector: LabelSelector, device: string, devices: readonly string[]): boolean {
  const namesDevices = listHostNames(selector).some((name) => devices.includes(name))
  const matchExpressions = listHostRequirements(selector)
  return namesDevices && !matchesSelector({ matchExpressions }, { [HOST_NAME]: device })
}
