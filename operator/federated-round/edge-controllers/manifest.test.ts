// Tests the edge controller pod manifest: addresses, persistent directory and minimal privileges.
import { describe, expect, it } from 'vitest'
import type { Pod } from '#operator/kube/resources.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import { toPodView, toEdgeControllerView } from '#operator/runtime/views.ts'
import { buildEdgeControllerPod } from './manifest.ts'

const settings = {
  image: 'registry.example/edge-agent:1',
  imagePullPolicy: 'IfNotPresent' as const,
  hubAddress: '192.0.2.10:30843',
  hubCertificateAuthority: 'PEM',
  campaignsFolder: '/var/lib/tributary-campaigns',
}
const wanted = { name: 'digits-abc-2', node: 'a', zone: 'North_1', epoch: 2 }
const buildPod = (controller: object = {}) =>
  buildEdgeControllerPod(
    aCampaign({ hierarchy: { type: 'Zones', zones: { controller } } }),
    wanted,
    settings,
  ) as Pod

describe('edge controller pod', () => {
  it('has an owner reference, and zone and epoch labels that the operator can parse', () => {
    const view = toEdgeControllerView(buildPod())
    expect(view).toMatchObject({ name: 'digits-abc-2', node: 'a', zone: 'North_1', epoch: 2 })
    expect(view).toMatchObject(toPodView(buildPod()))
    expect(buildPod().metadata.ownerReferences?.[0]).toMatchObject({
      kind: 'FederatedRound',
      controller: true,
    })
  })

  it('receives the hub address, its zone and its own address in the environment', () => {
    const environment = Object.fromEntries(
      (buildPod().spec?.containers[0]?.env ?? []).map(({ name, value, valueFrom }) => [
        name,
        value ?? valueFrom?.fieldRef?.fieldPath,
      ]),
    )
    expect(environment).toEqual({
      TRIBUTARY_HUB_ADDRESS: '192.0.2.10:30843',
      TRIBUTARY_HUB_CA: 'PEM',
      TRIBUTARY_CAMPAIGN: 'uid-round',
      TRIBUTARY_NODE_NAME: 'spec.nodeName',
      TRIBUTARY_POD_UID: 'metadata.uid',
      TRIBUTARY_TIER: 'North_1',
      TRIBUTARY_NODE_ADDRESS: 'status.hostIP',
      TRIBUTARY_PORT: '0',
    })
  })

  it('uses the configured priorityClassName', () => {
    expect(buildPod({ priorityClassName: 'zone-critical' }).spec?.priorityClassName).toBe('zone-critical')
    expect(buildPod().spec).not.toHaveProperty('priorityClassName')
  })

  it('receives the bandwidth limit if one is set', () => {
    const campaign = aCampaign({ hierarchy: { type: 'Zones' } })
    const { spec } = buildEdgeControllerPod(campaign, { ...wanted, bytesPerSecond: 250_000 }, settings) as Pod
    const limit = { name: 'TRIBUTARY_BYTES_PER_SECOND', value: '250000' }
    expect(spec?.containers[0]?.env).toContainEqual(limit)
  })

  it("stores its state in a host directory that is specific to the zone and campaign and owned by the pod's user", () => {
    const { volumes, initContainers, containers, securityContext } = buildPod().spec ?? {}
    const paths = volumes?.flatMap(({ name, hostPath }) => (hostPath ? [[name, hostPath.path]] : []))
    const dir = '/var/lib/tributary-campaigns/.controllers/North_1'
    expect(paths).toEqual([
      ['campaigns', dir],
      ['state', `${dir}/uid-round`],
    ])
    expect(initContainers?.[0]?.args).toEqual(['prepare-folder', '--owner=65532'])
    expect(initContainers?.[0]?.volumeMounts).toEqual([{ name: 'campaigns', mountPath: '/campaigns' }])
    expect(securityContext).toMatchObject({ runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532 })
    expect(containers?.[0]?.volumeMounts?.map(({ name }) => name)).toEqual(['token', 'state'])
  })

  it('reserves a hostPort only if a port is configured', () => {
    const container = (controller?: object) => buildPod(controller).spec?.containers[0]
    expect(container()?.ports).toBeUndefined()
    expect(container({ port: 8444 })?.ports).toEqual([{ name: 'tier', containerPort: 8444, hostPort: 8444 }])
    expect(container({ port: 8444 })?.env).toContainEqual({ name: 'TRIBUTARY_PORT', value: '8444' })
  })

  it('tolerates an unreachable node indefinitely, uses the host network, and has no API token', () => {
    const { spec } = buildPod()
    expect(spec).toMatchObject({ hostNetwork: true, automountServiceAccountToken: false })
    const keys = (spec?.tolerations ?? []).filter(({ effect }) => effect === 'NoExecute')
    expect(keys.map(({ key, tolerationSeconds }) => [key, tolerationSeconds])).toEqual([
      ['node.kubernetes.io/unreachable', undefined],
      ['node.kubernetes.io/not-ready', undefined],
    ])
    expect(spec?.containers[0]?.securityContext).toMatchObject({ capabilities: { drop: ['ALL'] } })
  })

  it('throws for a campaign without zones', () => {
    expect(() => buildEdgeControllerPod(aCampaign(), wanted, settings)).toThrow(
      'FederatedRound digits is flat',
    )
  })
})
