// Builds a folder's Nodes from its manifests. Generates a Node for each data directory without a manifest.
import type { LabelSelector } from '#crds/common/kubernetes.ts'
import type { Node } from '#operator/kube/resources.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { excludesDevice, generateLabels } from './node-labels.ts'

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

/** Returns undefined if the selectors conflict, in which case the user must write Node manifests. */
export function buildNodes(
  manifests: readonly Node[],
  devices: readonly string[],
  sources: SelectorSources,
): Node[] | undefined {
  const named = new Set(manifests.map(({ metadata }) => metadata.name))
  const generated = devices
    .filter((device) => !named.has(device))
    .map((name) => {
      // One of several profiles may be meant for certain devices, as when it converts their values.
      const profiles = sources.profiles.filter(
        ({ spec }, _, all) => all.length === 1 || !excludesDevice(spec.nodeSelector ?? {}, name, devices),
      )
      const labels = generateLabels(name, listSelectors({ ...sources, profiles }))
      return labels && { apiVersion: 'v1', kind: 'Node', metadata: { name, labels } }
    })
  return generated.includes(undefined)
    ? undefined
    : [...manifests, ...generated.filter((node) => node !== undefined)]
}
