// Builds a folder's Nodes from its manifests. Generates a Node for each data directory without a manifest.
import type { LabelSelector } from '#crds/common/kubernetes.ts'
import type { Node } from '#operator/kube/resources.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { excludesDevice, generateLabels, listHostNames } from './node-labels.ts'

interface SelectorSources {
  readonly profiles: readonly { spec: { nodeSelector?: LabelSelector | undefined } }[]
  readonly models: readonly { spec: { serving?: { nodeSelector: LabelSelector } | undefined } }[]
  readonly rounds: readonly { spec: { participants: { nodeSelector?: LabelSelector | undefined } } }[]
}

export function isServedBy({ spec }: SelectorSources['models'][number], { metadata }: Node): boolean {
  return spec.serving !== undefined && matchesSelector(spec.serving.nodeSelector, metadata.labels ?? {})
}

export function listSelectors({ profiles, models, rounds }: SelectorSources): LabelSelector[] {
  return [
    ...profiles.map(({ spec }) => spec.nodeSelector),
    ...models.map(({ spec }) => spec.serving?.nodeSelector),
    ...rounds.map(({ spec }) => spec.participants.nodeSelector),
  ].filter((selector) => selector !== undefined)
}

/**
 * Returns undefined if the selectors conflict, in which case the user must write Node manifests.
 * @param evaluating profiles that select a device only by its hostname
 */
export function buildNodes(
  manifests: readonly Node[],
  devices: readonly string[],
  sources: SelectorSources,
  evaluating: SelectorSources['profiles'] = [],
): Node[] | undefined {
  const named = new Set(manifests.map(({ metadata }) => metadata.name))
  const training = sources.profiles.filter((profile) => !evaluating.includes(profile))
  const generated = devices
    .filter((device) => !named.has(device))
    .map((name) => {
      // One of several profiles may be meant for certain devices, as when it converts their values.
      const profiles = training.filter(
        ({ spec }, _, all) => all.length === 1 || !excludesDevice(spec.nodeSelector ?? {}, name, devices),
      )
      const own = evaluating
        .map(({ spec }) => spec.nodeSelector ?? {})
        .filter((each) => listHostNames(each).some((host) => devices.includes(host)))
        .filter((each) => !excludesDevice(each, name, devices))
      const labels =
        generateLabels(name, [...listSelectors({ ...sources, profiles }), ...own]) ??
        (own.length > 0 ? generateLabels(name, own) : undefined)
      return labels && { apiVersion: 'v1', kind: 'Node', metadata: { name, labels } }
    })
  return generated.includes(undefined)
    ? undefined
    : [...manifests, ...generated.filter((node) => node !== undefined)]
}
