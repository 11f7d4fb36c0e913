// A healthy node of a campaign, as preflight sees it.
import type { Node } from '#operator/kube/resources.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import type { Subject } from '../types.ts'

export const MIB = 2 ** 20

export const SETTINGS = {
  image: 'edge:1',
  imagePullPolicy: 'IfNotPresent',
  hubAddress: '192.0.2.1:30843',
  hubCertificateAuthority: 'PEM',
  campaignsFolder: '/campaigns',
} as const

export function aNodeObject(status: Node['status'] = {}, spec: Node['spec'] = {}): Node {
  const healthy = {
    conditions: [{ type: 'Ready', status: 'True' as const }],
    allocatable: { memory: '2Gi' },
    nodeInfo: { architecture: 'arm64', kubeletVersion: 'v1.33.1+k3s1' },
  }
  return { apiVersion: 'v1', kind: 'Node', metadata: { name: 'pi' }, spec, status: { ...healthy, ...status } }
}

export function aSubject(changes: Partial<Subject> = {}): Subject {
  return {
    campaign: aCampaign(),
    node: aNodeObject(),
    dataset: { hostPath: '/srv/my data/rows.csv', labelColumns: ['y'] },
    system: 'tributary-system',
    settings: SETTINGS,
    timeout: 300,
    level: undefined,
    blockers: [],
    request: { depth: 'Samples', model: {} },
    isRunning: false,
    memoryBytes: 300 * MIB,
    diskBytes: MIB,
    edit: { campaign: 'edit campaign', profile: 'edit profile', data: 'edit both' },
    ...changes,
  }
}
