import { expect, it } from 'vitest'
import type { Trust } from '#federation/wire/generated/tributary.ts'
import { addKey, KEY_KINDS, readKeyring } from '#operator/bootstrap/keyring.ts'
import type { Pod } from '#operator/kube/resources.ts'
import { buildTokenVolume } from '#operator/pods/edge-pod.ts'
import { type Fleet, findGaps } from './gaps.ts'

const a = { id: 'a', pem: '' }
const b = { id: 'b', pem: '' }
const STATES = {
  added: { trusted: [a, b], active: a, next: b },
  switched: { trusted: [a, b], active: b, next: undefined },
  retired: { trusted: [b], active: b, next: undefined },
}

interface PodOptions {
  created?: string
  hasFiles?: boolean
  imageID?: string
  variable?: string
  annotation?: string
}

function aPod(
  component: string,
  { created = '2020', hasFiles = true, imageID = 'new', variable, annotation = '' }: PodOptions = {},
): Pod {
  const labels = { 'app.kubernetes.io/component': component }
  const env = variable === undefined ? [] : [{ name: 'TRIBUTARY_HUB_CA', value: variable }]
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: component,
      labels,
      creationTimestamp: created,
      annotations: { 'tributary.dev/hub-ca': annotation },
    },
    spec: {
      nodeName: 'edge',
      containers: [{ name: 'main', image: 'edge', env }],
      volumes: hasFiles ? [buildTokenVolume()] : [],
    },
    status: { containerStatuses: [{ name: 'main', imageID }] },
  }
}

function aFleet(pods: Pod[], reported?: Partial<Trust>): Fleet {
  const trust = { authorities: [], signingKeys: [], signers: [], ...reported }
  const hub = { signingKey: '', certificate: '', groups: reported ? [{ trust, nodes: ['edge'] }] : [] }
  return {
    report: { formatVersion: 1, hub },
    published: {},
    publishedAt: Date.parse('2021'),
    pods,
    readyNodes: new Set(),
  }
}

const summarize = (gaps: ReturnType<typeof findGaps>): string =>
  gaps.map(({ problem, needsRestart }) => (needsRestart ? `${problem}, delete` : problem)).join()

it.each<[string, PodOptions & { state: keyof typeof STATES }, Partial<Trust> | undefined, string]>([
  ['has both keys', { state: 'added' }, { signingKeys: ['a', 'b'], signers: ['a'] }, ''],
  ['has only the old key', { state: 'added' }, { signingKeys: ['a'] }, 'lacks'],
  [
    'has only the old key, and no files',
    { state: 'added', hasFiles: false },
    { signingKeys: ['a'] },
    'lacks, delete',
  ],
  ['has never connected', { state: 'added' }, undefined, 'silent'],
  ['is too old to report', { state: 'added' }, {}, 'predates, delete'],
  ['is too old to report, but started with the key', { state: 'added', created: '2022' }, {}, ''],
  [
    'serves a version with the old signature',
    { state: 'switched' },
    { signingKeys: ['a', 'b'], signers: ['a'] },
    'depends',
  ],
  [
    'serves a version with the new signature',
    { state: 'switched' },
    { signingKeys: ['a', 'b'], signers: ['b'] },
    '',
  ],
  ['has not dropped the old key', { state: 'retired' }, { signingKeys: ['a', 'b'] }, 'retired'],
  ['has missed the whole rotation', { state: 'retired' }, { signingKeys: ['a'] }, 'lacks'],
])('judges an agent that %s', (_, { state, ...pod }, reported, expected) => {
  expect(summarize(findGaps('signing', STATES[state], aFleet([aPod('agent', pod)], reported)))).toBe(expected)
})

const first = await KEY_KINDS.hub.generate(0)
const added = addKey(KEY_KINDS.hub, first, await KEY_KINDS.hub.generate(0))
const old = first['ca.crt'] ?? ''
const both = added['ca.crt'] ?? ''

it.each<[string, PodOptions, string]>([
  ['has been annotated', { variable: old, annotation: both }, ''],
  ['has not been annotated yet', { variable: old, annotation: old }, 'lacks'],
  ['is from an older operator', { variable: old, hasFiles: false }, 'lacks, delete'],
  [
    'has an older image with the same tag',
    { variable: old, annotation: both, imageID: 'old' },
    'lacks, delete',
  ],
  ['has an older image, and started with both CAs', { variable: both, imageID: 'old' }, ''],
])('judges a training pod that %s', (_, pod, expected) => {
  const key = readKeyring(KEY_KINDS.hub, added)
  const fleet = aFleet([aPod('agent-fetcher'), aPod('training', pod)], {
    authorities: key.trusted.map(({ id }) => id),
  })
  expect(summarize(findGaps('hub', key, fleet))).toBe(expected)
})

it("does not ask to delete a training pod while its node's fetcher has yet to report to a restarted hub", () => {
  const fleet = aFleet([aPod('agent-fetcher'), aPod('training', { variable: old, annotation: both })])
  expect(summarize(findGaps('hub', readKeyring(KEY_KINDS.hub, added), fleet))).toBe('silent,silent')
})
