// Checks that the CLI's tables match `kubectl get` for the same object, and tests the exit status of `watch`.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { getCells } from './columns.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

const NOW = '2026-01-02T03:04:05Z'
const STATUS = {
  FederatedRound: {
    phase: 'Training',
    round: 2,
    roundProgress: '2/3',
    updatesProgress: '1/4',
    metric: '0.731',
    metricName: 'accuracy',
    conditions: [
      { type: 'Complete', status: 'False', reason: 'Running', message: '', lastTransitionTime: NOW },
    ],
  },
  EdgeModel: { phase: 'Ready', latestVersion: 'v2', updated: '4/4', metric: '0.731', metricName: 'loss' },
  DeviceProfile: { matchedNodes: 4, readyNodes: 3 },
}
const manifests = [minimalRound(), minimalModel(), minimalProfile()]

describe('CLI output against a real API server', () => {
  let server: ApiServer
  let kubectl: Kubectl

  beforeAll(async () => {
    server = await shareApiServer()
    kubectl = createKubectl(server)
    for (const manifest of manifests) await kubectl(['apply', '--filename=-'], manifest)
  }, 300_000)
  afterAll(() => server.stop())

  const patchStatus = async (
    { kind, metadata }: { kind: string; metadata: { name: string } },
    status: object,
  ) =>
    await kubectl([
      ...['patch', kind, metadata.name, '--subresource=status', '--type=merge'],
      `--patch=${JSON.stringify({ status })}`,
    ])

  it.each(manifests)('formats a $kind with the same cells as `kubectl get`', async (manifest) => {
    await patchStatus(manifest, STATUS[manifest.kind as keyof typeof STATUS])
    const { kind, metadata } = manifest
    const object = JSON.parse(await kubectl(['get', kind, metadata.name, '--output=json'])) as never
    // Mask the age, which advances between the two calls.
    const cells = (text: string): string[] =>
      text
        .trimEnd()
        .replaceAll(/\b\d+s\b/g, 'AGE')
        .split(/\s+/)
    const own = getCells(object, Date.now())
    const words = [...own.map(({ column }) => column.toUpperCase()), ...own.map(({ text }) => text)]
    expect(cells(words.join(' '))).toEqual(cells(await kubectl(['get', kind, metadata.name])))
  })

  it.each([
    { phase: 'Completed', status: 0, says: /\n\S+\s+Completed\s+2\/3/ },
    { phase: 'Failed', status: 1, says: /\na: DatasetUnreadable: no file\n$/ },
  ])('`watch` exits with $status when the campaign is $phase', async ({ phase, status, says }) => {
    const round = minimalRound()
    await patchStatus(round, STATUS.FederatedRound)
    const flags = [`--kubeconfig=${server.kubeconfig}`, '--namespace=default']
    const watch = new ProcessGroup([CLI_PROGRAM, 'watch', round.metadata.name, ...flags], '/')
    await expect.poll(() => watch.output, { timeout: 60_000 }).toMatch(/Training\s+2\/3/)
    await patchStatus(round, {
      phase,
      participants: [{ node: 'a', reason: 'DatasetUnreadable', message: 'no file' }],
    })
    expect(await watch.ended).toBe(status)
    expect(watch.output).toMatch(says)
  })
})
