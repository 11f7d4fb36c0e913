/* Stores the messages with the collector, and checks the samples that a training pod reads from them. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { defaultTopology, nodeLabels } from '#e2e/cluster/topology.ts'
import {
  buildNodeDataset,
  getModelDataConfig,
} from '#operator/federated-round/training-pod/dataset-config.ts'

import { MINUTES_PER_DAY, readSegments } from '../traffic/history.ts'
import { readIncidents } from '../traffic/incidents.ts'
import { generateHistory, HISTORY_DAYS, LIVE_DAY, type Message, MINUTE_MS, openDay } from './messages.ts'
import { buildNodes, NODES } from './nodes.ts'
import { readSpec, storeMessages } from './testing/store-messages.ts'

const END_MS = Date.UTC(2026, 0, 1)
/** The city center has the most blocked lanes. */
const NODE = NODES[1]
const DISTRICT = 'northeast'
const SEGMENTS = readSegments().flatMap(({ name, district }) => (district === DISTRICT ? [name] : []))
const TIMEOUT_MS = 60_000

let root: string
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'tributary-city-'))
})
afterAll(() => {
  rmSync(root, { recursive: true })
})

function locate(namespace: string, model: string): DatasetConfiguration {
  const spec = DeviceProfileSpec.parse(readSpec('device-profile'))
  const { datasets } = withFiles({ namespace, name: 'city', spec }, root)
  const { hostPath: path, ...settings } = buildNodeDataset(
    datasets.find(({ name }) => name === model)!,
    getModelDataConfig(EdgeModelSpec.parse(readSpec(`${model}-model`))),
    datasets,
  )
  return DatasetConfiguration.parse({ path, ...settings })
}

function store(namespace: string, messages: readonly Message[], nowMs: number): void {
  storeMessages(messages, { node: NODE, folder: dirname(locate(namespace, 'incidents').path), nowMs })
}

/** Has an entry for each segment that is blocked in the middle of a minute. */
function listBlockedMinutes(day: number): number[] {
  const incidents = readIncidents(day)
  return Array.from({ length: MINUTES_PER_DAY }, (_, minute) => minute).flatMap((minute) =>
    SEGMENTS.filter((name) =>
      incidents.some(
        ({ segment, start, end }) => segment === name && start <= minute + 0.5 && minute + 0.5 < end,
      ),
    ).map(() => minute),
  )
}

describe('the history', () => {
  let messages: Message[]
  beforeAll(() => {
    messages = [...generateHistory(NODES, END_MS)]
    store('history', messages, END_MS)
  }, TIMEOUT_MS)

  it('fits into messages of 64 kB', () => {
    expect(Math.max(...messages.map(({ payload }) => payload.length))).toBeLessThan(64_000)
  })

  it('labels as many samples blocked as the simulation has blocked minutes', async () => {
    const { labels } = await readDataset(locate('history', 'incidents'))
    const blocked = HISTORY_DAYS.flatMap((day) => listBlockedMinutes(day))
    expect(labels.filter((label) => label === 1)).toHaveLength(blocked.length)
  })

  it('gives a forecast sample for every third minute, and none across two days', async () => {
    const { rows, spans = [] } = await readDataset(locate('history', 'congestion'))
    const lengths = Array.from({ length: rows }, (_, index) => spans[2 * index + 1]! - spans[2 * index]!)
    expect(new Set(lengths)).toEqual(new Set([21 * MINUTE_MS]))
    expect(Math.floor(rows / HISTORY_DAYS.length / SEGMENTS.length)).toBe((MINUTES_PER_DAY - 21) / 3)
  })
})

it('labels the live day late, but never wrongly', { timeout: TIMEOUT_MS }, async () => {
  const day = openDay(NODES)
  const blocked = listBlockedMinutes(LIVE_DAY)
  const messages: Message[] = []
  const sample = (minute: number, label: number): string => `${minute}: ${label}`
  const last = blocked[0]! + 20
  for (let now = 0; now <= last; now++) {
    messages.push(...day.getMessages(now, END_MS + now * MINUTE_MS))
    if (now < last - 20 || (last - now) % 2 === 1) continue
    store(`live-${now}`, messages, END_MS + now * MINUTE_MS)
    const { labels, spans = [], window } = await readDataset(locate(`live-${now}`, 'incidents'))
    // A span ends with the label, which is later than the last input.
    const minutes = Array.from(
      labels,
      (_, index) => (spans[2 * index]! - END_MS) / MINUTE_MS + (window?.rows ?? 1) - 1,
    )
    const got = minutes.map((minute, index) => sample(minute, labels[index]!))
    const count = (minute: number, label: number): number =>
      got.filter((one) => one === sample(minute, label)).length
    expect(Math.max(...minutes)).toBeLessThanOrEqual(now - 5)
    for (const minute of new Set(minutes)) {
      const lanes = blocked.filter((one) => one === minute).length
      expect(count(minute, 1)).toBeLessThanOrEqual(lanes)
      expect(count(minute, 0)).toBeLessThanOrEqual(SEGMENTS.length - lanes)
    }
    if (now === last) expect(count(blocked[0]!, 1)).toBe(1)
  }
})

describe('the nodes', () => {
  it("have the names and labels of the test cluster's edge nodes", () => {
    const edge = defaultTopology.nodes.filter(({ role }) => role === 'edge')
    expect(edge.map((node) => ({ name: node.name, labels: nodeLabels(node) }))).toMatchObject(
      buildNodes(NODES).map(({ metadata }) => metadata),
    )
  })

  it('must be one for each district', () => {
    expect(() => buildNodes(['a', 'b'])).toThrow('2 nodes: expected 4, one for each district')
  })
})
