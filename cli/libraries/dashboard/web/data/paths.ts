// The addresses of the pages.
import type { CampaignRef, Ref } from '#dashboard/api.ts'
import type { Subject } from '#insights/finding.ts'

export type Section = CampaignRef['kind'] | 'models' | 'devices'

export function toPath(section: Section, { namespace, name }: Ref): string {
  return `/${section}/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`
}

const SECTIONS: Partial<Record<Subject['kind'], Section>> = {
  FederatedRound: 'campaigns',
  EdgeModel: 'models',
  DeviceProfile: 'devices',
}

/** Undefined for the hub and the operator, which have no page. */
export function findSubjectPath(subject: Subject): string | undefined {
  const section = SECTIONS[subject.kind]
  return section && toPath(section, subject)
}

export function toCampaignKey({ kind, namespace, name }: CampaignRef): string {
  return `${kind}/${namespace}/${name}`
}

export function parseCampaignKey(key: string): CampaignRef | undefined {
  const [, kind, namespace, name] = /^(campaigns|records)\/([^/]+)\/([^/]+)$/.exec(key) ?? []
  return kind && namespace && name ? { kind: kind as CampaignRef['kind'], namespace, name } : undefined
}

export function toComparePath(keys: readonly string[]): string {
  const query = new URLSearchParams(keys.map((key) => ['c', key]))
  return `/compare?${query.toString().replaceAll('%2F', '/')}`
}

export function toRef({ metadata }: { metadata: { name: string; namespace?: string | undefined } }): Ref {
  return { namespace: metadata.namespace ?? '', name: metadata.name }
}
