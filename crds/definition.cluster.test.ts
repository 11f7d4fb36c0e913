// Tests installation, defaulting, validation and kubectl output of the CRDs. Uses a real API server, because nothing
// else can judge CEL rules and their cost.
import { globSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { shareApiServer } from './testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { callApi } from '#e2e/cluster/call-api.ts'
import { KINDS } from './kinds.ts'
import { largestRecord, recordManifest } from './testing/records.ts'
import { DeviceProfileSpec } from './device-profile/device-profile.ts'
import { EdgeModelSpec } from './edge-model/edge-model.ts'
import { FederatedRoundSpec } from './federated-round/federated-round.ts'
import { GROUP } from './common/names.ts'
import { VALID_CHANGES, INVALID_CHANGES, type Change } from './testing/changes.ts'
import { createKubectl, captureRejection, type Kubectl } from './testing/cluster.ts'
import {
  profileWithSensor,
  minimalModel,
  minimalProfile,
  minimalRound,
  modelWithRetraining,
  modelWithRollout,
  plannedRound,
  statisticsRound,
  type Manifest,
} from './testing/manifests.ts'
import { PROTECTED_ROUNDS } from './testing/invalid-privacy.ts'
import { TREE_ROUNDS } from './testing/invalid-trees.ts'
import { INVALID_MANIFESTS } from './testing/invalid-manifests.ts'

const SHAPES = {
  FederatedRound: FederatedRoundSpec,
  EdgeModel: EdgeModelSpec,
  DeviceProfile: DeviceProfileSpec,
}

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const examples = globSync('examples/*/{manifests,sensors}/*.yaml', { cwd: ROOT })

const now = '2026-01-02T03:04:05Z'

describe('the CRDs on an API server', () => {
  let server: ApiServer
  let kubectl: Kubectl

  beforeAll(async () => {
    server = await shareApiServer()
    kubectl = createKubectl(server)
    await kubectl(['create', 'namespace', 'examples'])
  })

  afterAll(async () => {
    await server.stop()
  })

  const applyManifest = async (manifest: Manifest): Promise<Manifest> =>
    JSON.parse(await kubectl(['apply', '--filename=-', '--output=json'], manifest)) as Manifest

  it('are established and structural', async () => {
    const names = KINDS.map(({ plural }) => `${plural}.${GROUP}`)
    const path = '{range .items[*].status.conditions[?(@.status=="True")]}{.type} {end}'
    const conditions = await kubectl([
      'get',
      'customresourcedefinition',
      ...names,
      `--output=jsonpath=${path}`,
    ])
    expect(conditions).not.toContain('NonStructural')
    expect(conditions.match(/Established/g)).toHaveLength(KINDS.length)
  })

  it.each([
    minimalRound(),
    minimalModel(),
    modelWithRollout(),
    plannedRound(),
    ...PROTECTED_ROUNDS,
    ...TREE_ROUNDS,
    modelWithRetraining(),
    minimalProfile(),
    profileWithSensor(),
  ])('apply the same defaults as the zod schema ($kind $metadata.name)', async (manifest) => {
    const { spec } = await applyManifest(manifest)
    expect(spec).toEqual(SHAPES[manifest.kind as keyof typeof SHAPES].parse(manifest.spec))
  })

  it.each([minimalRound({}, 'unseen'), minimalModel({}, 'unseen'), minimalProfile({}, 'unseen')])(
    'set observedGeneration to -1 on a new $kind',
    async (manifest) => {
      expect(await applyManifest(manifest)).toMatchObject({ status: { observedGeneration: -1 } })
    },
  )

  it('accept integers as quantities', async () => {
    const resources = { requests: { cpu: 1 }, limits: { cpu: 2, memory: '1.5Gi' } }
    const { spec } = await applyManifest(minimalRound({ template: { resources } }, 'whole-numbers'))
    expect(spec).toMatchObject({ template: { resources } })
  })

  it('accept a FedBuff buffer size between minUpdates and perRound, and fill in the default maxStaleness', async () => {
    const strategy = { type: 'FedBuff', fedBuff: { bufferSize: 4 } }
    const participants = { profiles: ['gateway'], perRound: 4 }
    const spec = { aggregation: { strategy }, participants, completion: { minUpdates: 4 } }
    const fedBuff = { bufferSize: 4, maxStaleness: 20, serverLearningRate: 1 }
    expect(await applyManifest(minimalRound(spec, 'buffered'))).toMatchObject({
      spec: { aggregation: { strategy: { type: 'FedBuff', fedBuff } } },
    })
  })

  it.each([1, '50%'])(
    'accept zones and fill in the default controller settings (quorum %s)',
    async (minUpdates) => {
      const { spec } = await applyManifest(
        minimalRound({ hierarchy: { type: 'Zones', zones: { minUpdates } } }, 'zones'),
      )
      const parsed = FederatedRoundSpec.parse({
        ...spec,
        hierarchy: { type: 'Zones', zones: { minUpdates } },
      })
      expect(spec['hierarchy']).toEqual(parsed.hierarchy)
    },
  )

  it.each(examples)('accept the example %s', async (file) => {
    const output = await kubectl([
      'create',
      '--dry-run=server',
      '--validate=strict',
      '--namespace=examples',
      `--filename=${ROOT}${file}`,
    ])
    expect(output).toContain('created (server dry run)')
  })

  describe('reject', () => {
    it.each(INVALID_MANIFESTS)('$name', async ({ manifest, says }) => {
      const { plural } = KINDS.find(({ kind }) => kind === manifest.kind)!
      // `kubectl create --dry-run=server` sends this request.
      const path = `/apis/${manifest.apiVersion}/namespaces/default/${plural}?dryRun=All&fieldValidation=Strict`
      const attempt = callApi(server.kubeconfig, path, manifest)
      await expect(attempt).rejects.toThrow()
      for (const words of says) await expect(attempt).rejects.toThrow(words)
    })
  })

  const patchSpec = async ({ stored, change }: Change): Promise<Manifest> => {
    const { kind, metadata } = await applyManifest(stored)
    const patch = `--patch=${JSON.stringify({ spec: change })}`
    return JSON.parse(
      await kubectl(['patch', kind, metadata.name, '--type=merge', patch, '--output=json']),
    ) as Manifest
  }

  describe('on update', () => {
    it.each(INVALID_CHANGES)('reject a change to $name', async (change) => {
      expect(await captureRejection(patchSpec(change).then(String))).toContain(change.says)
    })

    it.each(VALID_CHANGES)('accept a change to $name', async (change) => {
      const { spec } = await patchSpec(change)
      // In a merge patch, null removes the field.
      const removed = Object.entries(change.change).flatMap(([key, value]) => (value === null ? [key] : []))
      expect({ ...Object.fromEntries(removed.map((key) => [key, null])), ...spec }).toMatchObject(
        change.change,
      )
    })

    // The task has the largest lists that are allowed, so its rules have their highest cost.
    const binEdges = Array.from({ length: 129 }, (_, edge) => edge)
    const columns = Array.from({ length: 64 }, (_, column) => ({ name: `c${column}`, binEdges }))
    it.each([
      minimalModel({ outputs: [{ column: 'tag', ignore: [-100] }] }, 'whole-ignore'),
      minimalModel({ outputs: [{ column: 'load', below: [5, 2] }] }, 'whole-below'),
      statisticsRound({ task: { type: 'Statistics', statistics: { columns } } }, 'whole-edges'),
    ])('accept a write that keeps an immutable list of whole numbers ($metadata.name)', async (manifest) => {
      const { kind, metadata } = await applyManifest(manifest)
      expect(await kubectl(['label', kind, metadata.name, 'written=yes'])).toContain('labeled')
    })
  })

  it('provide descriptions for kubectl explain', async () => {
    const optimizer = await kubectl(['explain', 'federatedround.spec.training.optimizer'])
    expect(optimizer).toContain('Optimizer for local training.')
    expect(optimizer).toMatch(/learningRate\s+<number>\s+Step size\. Default: 0\.01\./)
    expect(optimizer).toMatch(/enum: SGD, Adam/)
    const profile = await kubectl(['explain', 'devprof.spec.datasets.hostPath'])
    expect(profile.replace(/\s+/g, ' ')).toContain('Absolute path on every node of the profile')
  })

  describe('kubectl output', () => {
    const status = async (kind: string, name: string, fields: unknown): Promise<string> => {
      const patch = JSON.stringify({ status: fields })
      await kubectl(['patch', kind, name, '--subresource=status', '--type=merge', `--patch=${patch}`])
      return kubectl(['get', kind, name])
    }

    it('shows a FederatedRound in one line', async () => {
      await applyManifest(minimalRound({}, 'shown'))
      const line = await status('fr', 'shown', {
        phase: 'Training',
        roundProgress: '3/20',
        updatesProgress: '7/10',
        metric: '0.942',
        metricName: 'accuracy',
        metricCoverage: '7/12',
        modelVersion: 'v4',
        attention: 'pi-3 is offline',
      })
      expect(line).toMatch(
        /^NAME +PHASE +ROUND +UPDATES +METRIC +MODEL +AGE +METRIC-NAME +COVERAGE +ATTENTION\n/,
      )
      expect(line).toMatch(
        /\nshown +Training +3\/20 +7\/10 +0\.942 +v4 +\S+ +accuracy +7\/12 +pi-3 is offline\n$/,
      )
    })

    it('shows the controller and state of each of fifty zones', async () => {
      await applyManifest(minimalRound({ hierarchy: { type: 'Zones' } }, 'fifty'))
      const tiers = Array.from({ length: 50 }, (_, k) => ({
        zone: `zone-${k}`,
        state: k === 7 ? 'Lost' : 'Connected',
        node: `edge-${k}`,
        pod: `fifty-${k}-1`,
        podUid: `uid-${k}`,
        epoch: 1,
        received: 2,
        wanted: 3,
        ...(k === 7 ? { message: 'node edge-7 was deleted' } : {}),
      }))
      await status('fr', 'fifty', { zonesProgress: '49/50', tiers })
      expect(await kubectl(['get', 'fr', 'fifty', '--output=wide'])).toMatch(/ZONES.*\n.* 49\/50 /)
      const described = (await kubectl(['describe', 'fr', 'fifty'])).split('\n').map((line) => line.trim())
      const from = described.indexOf('Tiers:')
      const zone = described.slice(
        described.findIndex((line) => line.endsWith('node edge-7 was deleted')) - 1,
      )
      expect(zone.slice(0, 9).map((line) => line.replace(/: +/, ': '))).toEqual([
        'Epoch: 1',
        'Message: node edge-7 was deleted',
        'Node: edge-7',
        'Pod: fifty-7-1',
        'Pod UID: uid-7',
        'Received: 2',
        'State: Lost',
        'Wanted: 3',
        'Zone: zone-7',
      ])
      // Each zone takes eight lines, or nine if it has a message.
      expect(described.slice(from).findIndex((line) => line.startsWith('Zones Progress:'))).toBe(402)
    })

    it('shows in --output=wide why a campaign is waiting', async () => {
      await applyManifest(minimalRound({}, 'waiting'))
      const condition = {
        type: 'Progressing',
        status: 'False',
        reason: 'WaitingForNodes',
        message: 'Two of three.',
      }
      await status('fr', 'waiting', { conditions: [{ ...condition, lastTransitionTime: now }] })
      expect(await kubectl(['get', 'fr', 'waiting', '--output=wide'])).toMatch(
        /ZONES +REASON +COVERAGE +ATTENTION\n.*WaitingForNodes/s,
      )
    })

    it('shows an EdgeModel and a DeviceProfile in one line each', async () => {
      await applyManifest(minimalModel({}, 'shown'))
      const line = await status('em', 'shown', {
        latestVersion: 'v4',
        phase: 'RollingOut',
        updated: '9/10',
        metric: '0.942',
        metricName: 'loss',
      })
      expect(line).toMatch(/\nshown +v4 +RollingOut +9\/10 +0\.942 +\S+ +loss +\n$/)
      await status('em', 'shown', { rollout: { step: '2/3', heldNodes: 0 } })
      const wide = await kubectl(['get', 'em', 'shown', '--output=wide'])
      expect(wide).toMatch(/ AGE +METRIC-NAME +STEP +REASON +COVERAGE +ATTENTION\n.* 2\/3 +\n$/)
      await applyManifest(minimalProfile({}, 'shown'))
      const profile = await status('devprof', 'shown', { matchedNodes: 4, readyNodes: 3, devices: 12 })
      expect(profile).toMatch(/^NAME +NODES +READY +DEVICES +AGE +ATTENTION\nshown +4 +3 +12 +\S+ +\n$/)
    })

    it('shows a CampaignRecord in one line', async () => {
      await applyManifest(recordManifest())
      expect(await kubectl(['get', 'crec'])).toMatch(
        /^NAME +CAMPAIGN +OUTCOME +ROUNDS +KEPT +METRIC +MODEL +VERSION +STARTED +METRIC-NAME +COVERAGE\ndigits-1 +digits +Completed +3 +3 +0\.900 +digits +v2 +\S+ +\w* +\n$/,
      )
    })

    it('shows a new PrivacyBudget in one line', async () => {
      await kubectl(['create', '--filename=-'], {
        apiVersion: `${GROUP}/v1alpha1`,
        kind: 'PrivacyBudget',
        metadata: { name: 'shown' },
        spec: { dataset: 'scans', protects: 'Nodes', epsilon: 8, delta: 0.000001 },
      })
      expect(await kubectl(['get', 'pb'])).toMatch(
        /^NAME +DATASET +PROTECTS +EPSILON +LIMIT +DELTA +CAMPAIGNS +AGE\nshown +scans +Nodes +8 +1e-06 +\S+\n$/,
      )
    })

    it('stores the largest CampaignRecord unchanged, in at most 128 KiB', async () => {
      const name = 'n'.repeat(72)
      const ownerReferences = [
        { apiVersion: 'v1', kind: 'EdgeModel', name: 'm'.repeat(253), uid: 'u'.repeat(36) },
      ]
      const metadata = { name, namespace: 'default', ownerReferences, labels: { campaign: 'c'.repeat(63) } }
      const record = { ...recordManifest(), metadata, spec: largestRecord() }
      await kubectl(['create', '--filename=-'], record)
      const stored = await kubectl([
        'get',
        `--raw=/apis/${record.apiVersion}/namespaces/default/campaignrecords/${name}`,
      ])
      expect(JSON.parse(stored)).toMatchObject({ spec: record.spec })
      expect(Buffer.byteLength(stored)).toBeGreaterThan(96 * 1024)
      expect(Buffer.byteLength(stored)).toBeLessThanOrEqual(128 * 1024)
    })

    it('lists all namespaced kinds under the tributary category', async () => {
      const everything = await kubectl(['get', 'tributary', '--output=name'])
      for (const { plural, kind } of KINDS.filter(({ scope }) => !scope))
        expect([plural, everything]).toEqual([
          plural,
          expect.stringContaining(`${kind.toLowerCase()}.${GROUP}/`),
        ])
    })
  })
})
