// Runs the rollout commands against a real API server. The hub's real planner evaluates the spec that they write.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { buildRolloutStatus, evaluateStagedRollout } from '#operator/edge-model/staged-rollout.ts'
import { TestHub } from '#hub/rollout/testing/test-hub.ts'
import type { EdgeModelResource } from '#operator/runtime/custom-resources.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

const NOW = '2026-01-02T03:04:05Z'
const NODES = ['a', 'b', 'c']
const STEPS = [1, 2, 3].map((nodes) => ({ nodes, minReadySeconds: 600 }))
const MODEL = minimalModel({ rollout: { steps: STEPS } })
const { name } = MODEL.metadata

let server: ApiServer
let kubectl: Kubectl
const hub = new TestHub(NODES, {})

beforeAll(async () => {
  server = await shareApiServer()
  kubectl = createKubectl(server)
  await kubectl(['apply', '--filename=-'], MODEL)
}, 300_000)
afterAll(() => server.stop())

/**
 * Runs the planner on the stored spec, updates the agents and writes the status. Returns the sorted versions that the
 * nodes serve.
 */
async function reconcile(): Promise<string> {
  const model = JSON.parse(await kubectl(['get', 'edgemodel', name, '--output=json'])) as EdgeModelResource
  hub.apply(model.spec.rollout ?? {})
  await hub.decide()
  for (const node of NODES) hub.report(node, { version: hub.desired(node) })
  const state = await hub.decide()
  const status = {
    observedGeneration: model.metadata.generation,
    versions: hub.versions
      .map(({ version }) => ({ version, digest: `sha256:${'0'.repeat(64)}`, createdAt: NOW }))
      .reverse(),
    rollout: buildRolloutStatus(state, 0),
    conditions: [{ type: 'RolledOut', ...evaluateStagedRollout(state), lastTransitionTime: NOW }],
  }
  await kubectl(['replace', '--subresource=status', '--filename=-'], { ...model, status })
  return NODES.map((node) => hub.desired(node))
    .sort()
    .join('')
}

async function run(command: string, ...flags: string[]): Promise<string> {
  const tool = new ProcessGroup(
    [CLI_PROGRAM, 'rollout', command, name, ...flags, `--kubeconfig=${server.kubeconfig}`],
    '/',
  )
  const status = await tool.ended
  return `${status} ${tool.output}${tool.errors}`
}

it('`abort`, `retry`, `promote` and `undo` change the served versions, and `status` reports the outcome', async () => {
  hub.publish()
  await reconcile()
  hub.publish()
  expect(await reconcile()).toBe('112')
  expect(await run('status', '--timeout=1s')).toMatch(
    /^1 Soaking: .*\n {2}step 1\/3: \w \(Serving\)\n.*timed out after 1 s/,
  )
  expect(await run('status', '-w=false', '-t=1m', '-n=default')).toMatch(/^0 Soaking: /)

  expect(await run('abort')).toContain('abort of version 2 requested')
  expect(await reconcile()).toBe('111')
  expect(await run('status')).toMatch(/^1 RolledBack: version 2 was aborted/)

  await run('retry')
  expect(await reconcile()).toBe('112')
  await run('promote')
  expect(await reconcile()).toBe('122')
  await run('promote', '--full')
  expect(await reconcile()).toBe('222')
  expect(await run('status')).toMatch(/^0 AllAgentsUpdated/)

  expect(await run('undo')).toContain('rolls back to version 1')
  expect(await reconcile()).toBe('111')
  await run('undo', '--to-revision=2')
  expect(await reconcile()).toBe('222')
  expect(await run('reject', '--revision=9')).toBe('1 tributary: version 9 does not exist; the newest is 2\n')
}, 600_000)

it('--as and --as-group impersonate the given user and groups', async () => {
  await kubectl(['create', 'role', 'reader', '--verb=get', '--resource=edgemodels'])
  await kubectl(['create', 'rolebinding', 'reader', '--role=reader', '--group=readers'])
  hub.publish()
  await reconcile()

  expect(await run('status', '--as=ann')).toMatch(/^1 .*User "ann" cannot get/)
  const reader = ['--as=ann', '--as-group=readers', '--as-group=others']
  expect(await run('undo', '--to-revision=1', ...reader)).toMatch(/^1 .*User "ann" cannot patch/)
  expect(await run('status', '--as-group=readers')).toMatch(/^1 .*--as must name a user/)
}, 120_000)
