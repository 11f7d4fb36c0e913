// Stands in for a hub with 10,000 nodes. The states are made up; the hub's own code filters, sorts and pages them.
import { CAMPAIGN_STATES, MODEL_STATES, PROFILE_STATES } from '#federation/wire/node-pages.ts'
import { buildPage, type NodeEntry } from '#hub/api/subresources/nodes/page.ts'
import type { DetailRequest } from '#operator/runtime/detail-reader.ts'
import { ago, nodeName } from './common.ts'
import { toDigest } from './objects.ts'

const NODES = Array.from({ length: 10_000 }, (_, index) => ({
  index,
  name: nodeName(index),
  zone: `zone-${String(index % 40).padStart(2, '0')}`,
}))
const CUT = { state: 'Unreachable', reason: 'NodeUnreachable', message: 'no contact with the hub' }
const getVersion = (index: number): number => (index % 10 === 1 ? 4 : 3)

function listNodes(
  { query }: DetailRequest,
  states: readonly string[],
  getState: (index: number) => string,
  describe: (index: number) => object,
) {
  const { zone, state, name, version, offset = 0, limit = 100 } = query as Record<string, string | undefined>
  const entries = NODES.map((node): NodeEntry & { index: number } => ({
    ...node,
    ...([40, 81, 121].includes(node.index) ? CUT : { state: getState(node.index) }),
  }))
  const page = buildPage(
    entries,
    { zone, name, state: state ? new Set([state]) : undefined, offset: Number(offset), limit: Number(limit) },
    {
      states,
      describe: (entry) => ({
        ...entry,
        connected: entry.state !== CUT.state,
        lastContact: ago(380),
        ...describe(entry.index),
      }),
      matches: ({ index }) => version === undefined || getVersion(index) === Number(version),
    },
  )
  return { ...page, uid: 'uid', time: ago(0), notes: [] }
}

function listCampaignNodes(request: DetailRequest): object {
  const page = listNodes(
    request,
    CAMPAIGN_STATES,
    (index) => (index % 7 < 2 ? 'Training' : 'Uploaded'),
    (index) => ({
      selected: true,
      uploaded: index % 7 >= 2,
      progress: { steps: index % 60, totalSteps: 60 },
      update: { round: 24, samples: 420, loss: 0.24 },
      evaluation: { round: 24, samples: 105, metrics: { accuracy: 0.86 + (index % 9) / 100 } },
      data: { rows: 534, samples: 525, skipped: index % 5 === 1 ? { invalidTime: 2 } : {}, notes: [] },
    }),
  )
  const zones = page.zones.map((zone) => {
    const received = zone.states['Uploaded'] ?? 0
    const node = nodeName(Number(zone.name.slice(-2)))
    return { ...zone, controller: { node, connected: true, received, wanted: zone.nodes, delivered: false } }
  })
  return { ...page, zones, round: 25 }
}

function listModelNodes(request: DetailRequest): object {
  const page = listNodes(
    request,
    MODEL_STATES,
    () => 'Serving',
    (index) => ({
      version: getVersion(index),
      desiredVersion: getVersion(index),
      drift:
        index % 1000 === 2 ? { index: 0.31, drifted: true } : { index: (index % 9) / 100, drifted: false },
    }),
  )
  return {
    ...page,
    drifted: 10,
    versions: [
      { version: 4, nodes: 1000 },
      { version: 3, nodes: 9000 },
    ],
  }
}

function listProfileNodes(request: DetailRequest): object {
  const sensor = { name: 'segments', devices: 6, rows: 43_200, guessed: {}, lastReading: ago(20) }
  const page = listNodes(
    request,
    PROFILE_STATES,
    (index) => (index === 17 ? 'FailSafe' : 'Collecting'),
    (index) => ({
      sensors: [
        {
          ...sensor,
          ...(index === 17 ? { dropped: 2048, skipped: { invalidJson: 2048 } } : { dropped: 0, skipped: {} }),
        },
      ],
      actuators: [{ name: 'signals', sent: 900, failSafeDevices: index === 17 ? 6 : 0, ignored: {} }],
      offers: [],
    }),
  )
  return {
    ...page,
    totals: { collectors: 9997, devices: 61_240, rows: 4e8, dropped: 2304, failSafeDevices: 6 },
  }
}

const PRIVACY = {
  guarantees: [{ dataset: 'traffic', protects: 'Nodes', epsilon: 7.98, delta: 1e-6, rounds: 40 }],
  unprotected: [{ model: 'city/traffic', version: 3, reason: 'Trained' }],
}

function listVersions({ name }: DetailRequest): object {
  const items = (name === 'traffic' ? [4, 3, 2, 1] : [1]).map((version) => ({
    version,
    digest: toDigest(version),
    created: ago(86_400 * 30 * (4 - version) + 3600),
    size: 48_200,
    states: [[], ['Pruned'], [], ['Stable'], ['RollingOut']][version],
    nodes: { count: [0, 0, 0, 9000, 1000][version], names: [] },
    ...(version === 1
      ? { origin: { type: 'Source', uri: 'oci://registry.example/traffic:1' } }
      : {
          origin: { type: 'Training', round: 40, ...(version === 4 && { campaign: 'traffic-may' }) },
          parent: { digest: toDigest(version - 1), version: version - 1 },
          participants: 9950,
          metrics: { accuracy: 0.81 + version / 50, loss: 0.5 - version / 20 },
          ...(version === 4 && { privacy: PRIVACY }),
        }),
  }))
  return { uid: 'uid', items }
}

export function answerAsHub(request: DetailRequest): object {
  if (request.subresource === 'versions') return listVersions(request)
  const list = {
    federatedrounds: listCampaignNodes,
    edgemodels: listModelNodes,
    deviceprofiles: listProfileNodes,
  }
  return list[request.resource](request)
}
