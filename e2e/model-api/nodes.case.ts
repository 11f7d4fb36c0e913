// Tests the `nodes` subresources with the real API server and operator that model-api.slow.cluster.test.ts starts.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import { minimalModel, minimalProfile, minimalRound, profileWithSensor } from '#crds/testing/manifests.ts'
import { createHubClient } from '#federation/wire/channel.ts'
import { ActuatorReport, CollectionClient } from '#federation/wire/generated/tributary.ts'
import type { NodePages } from '#federation/wire/node-pages.ts'
import { NAMESPACE } from '#charts/testing/helm.ts'
import { podToken } from '#hub/testing/fakes.ts'
import { collectorReport } from '#hub/testing/reports.ts'
import { loadUserKubeConfig } from '#operator/kube/kube-config.ts'
import { createTransport, type Transport } from '#operator/kube/transport.ts'
import { createDetailReader, type DetailReader } from '#operator/runtime/detail-reader.ts'
import type { Installation } from './installation.ts'

const POLL = { timeout: 60_000 }
const NAME = 'same'
const PLANT = { namespace: 'plant', name: NAME }
const PLURALS = ['federatedrounds', 'edgemodels', 'deviceprofiles'] as const

const aNode = (name: string, site: string, ready: string) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels: { site, 'topology.kubernetes.io/zone': `${site}-1` } },
  status: { conditions: [{ type: 'Ready', status: ready, lastTransitionTime: '2020-01-01T00:00:00Z' }] },
})

/** Objects of all three kinds with one name, for the nodes of one site. */
function buildObjects(namespace: string): object[] {
  const nodeSelector = { matchLabels: { site: namespace } }
  const datasets = [{ name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }]
  return [
    profileWithSensor({ nodeSelector }, NAME),
    minimalProfile({ nodeSelector, datasets }),
    minimalModel({ serving: { nodeSelector } }, NAME),
    minimalRound({ modelRef: { name: NAME }, suspend: true }, NAME),
  ].map((item) => ({ ...item, metadata: { ...item.metadata, namespace } }))
}

export function describeNodes(
  getSite: () => Installation,
  users: { viewer: string; stranger: string },
): void {
  const transports: Transport[] = []
  const readers = {} as Record<keyof typeof users, DetailReader>
  const create = (items: object[]) =>
    getSite().kubectl(['create', '--filename=-'], { apiVersion: 'v1', kind: 'List', items })
  const list = async (user: keyof typeof users, plural: keyof NodePages, namespace: string) =>
    (await readers[user].nodes(plural, { namespace, name: NAME })).items.map(
      ({ name, zone }) => `${zone}/${name}`,
    )

  describe('nodes', () => {
    beforeAll(async () => {
      for (const user of ['viewer', 'stranger'] as const) {
        const transport = createTransport(loadUserKubeConfig({ file: users[user] }), 'test')
        transports.push(transport)
        readers[user] = createDetailReader(transport)
      }
      const nodes = [
        aNode('press', 'plant', 'True'),
        aNode('saw', 'plant', 'Unknown'),
        aNode('desk', 'office', 'True'),
      ]
      await create([...nodes, ...buildObjects('plant'), ...buildObjects('office')])
    })
    afterAll(() => transports.forEach((transport) => transport.close()))

    it.each(PLURALS)(
      'of %s are visible only in their own namespace, also with equal names',
      async (plural) => {
        await expect
          .poll(() => list('viewer', plural, 'plant'), POLL)
          .toEqual(['plant-1/saw', 'plant-1/press'])
        await expect.poll(() => list('stranger', plural, 'office'), POLL).toEqual(['office-1/desk'])
        const message = expect.stringMatching(
          `"victor" cannot get resource "${plural}/nodes".*need view`,
        ) as string
        for (const name of [NAME, 'absent'])
          await expect(readers.viewer.nodes(plural, { namespace: 'office', name })).rejects.toMatchObject({
            reason: 'Forbidden',
            message,
          })
        const { uid } = await readers.stranger.nodes(plural, { namespace: 'office', name: NAME })
        await expect(readers.viewer.nodes(plural, { ...PLANT, uid })).rejects.toMatchObject({
          reason: 'NotFound',
        })
      },
    )

    it('say why a node is not working, and reject a wrong filter', async () => {
      expect((await readers.viewer.nodes('federatedrounds', PLANT)).items).toMatchObject([
        { state: 'Unreachable', reason: 'NodeUnreachable' },
        { state: 'Idle', reason: 'Suspended' },
      ])
      await expect(readers.viewer.nodes('edgemodels', PLANT, { state: 'Training' })).rejects.toMatchObject({
        reason: 'BadRequest',
      })
    })

    it("show a collector's fail-safe, as does the status, but not to a new profile of the same name", async () => {
      const { kubectl } = getSite()
      const { uid } = await readers.viewer.nodes('deviceprofiles', PLANT)
      using _collector = await reportFailSafe(getSite(), uid)
      const read = (query = {}) => readers.viewer.nodes('deviceprofiles', PLANT, query)
      await expect.poll(() => read({ state: 'FailSafe' }), POLL).toMatchObject({ items: [{ name: 'press' }] })
      const get = ['get', `deviceprofile/${NAME}`, '--namespace=plant', '--output=jsonpath={.status}']
      await expect
        .poll(async () => JSON.parse(await kubectl(get)) as DeviceProfileStatus, POLL)
        .toMatchObject({
          droppedReadings: 4,
          actuators: [{ name: 'signals', failSafeNodes: 1, failSafeDevices: 2 }],
          problemNodes: [
            { node: 'press', reason: 'FailSafe' },
            { node: 'saw', reason: 'NodeUnreachable' },
          ],
        })
      await kubectl(['delete', `deviceprofile/${NAME}`, '--namespace=plant'])
      await expect(read()).rejects.toMatchObject({ reason: 'NotFound' })
      await create(buildObjects('plant').slice(0, 1))
      expect(await read()).toMatchObject({
        totals: { collectors: 0 },
        items: [{ sensors: [] }, { sensors: [] }],
      })
    })

    it('are unavailable without the hub', async () => {
      await getSite().hub.restart(async () => {
        await expect(readers.viewer.nodes('edgemodels', PLANT)).rejects.toMatchObject({
          reason: 'HubUnavailable',
        })
      })
    })
  })
}

/** Plays the collector of node `press`. */
async function reportFailSafe({ kubectl, hub }: Installation, profile: string): Promise<Disposable> {
  const get = [
    'get',
    'configmap/tributary-trust',
    `--namespace=${NAMESPACE}`,
    '--output=jsonpath={.data.ca\\.crt}',
  ]
  const readToken = () => Promise.resolve(podToken('press', 'collector', 'plant'))
  const endpoint = { host: '127.0.0.1', port: hub.hub.port, authority: await kubectl(get), readToken }
  const client = createHubClient(CollectionClient, endpoint)
  const stream = client.report().on('error', () => undefined)
  const actuators = [ActuatorReport.fromPartial({ name: 'signals', failSafe: 2 })]
  stream.write(collectorReport({ devices: 2, late: 4 }, { profile, actuators }))
  return {
    [Symbol.dispose]: () => {
      stream.cancel()
      client.close()
    },
  }
}
