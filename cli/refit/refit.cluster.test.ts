// Runs `tributary refit` against a real API server, which must accept what it prints.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'
import { ProcessGroup } from '../testing/process-group.ts'

let server: ApiServer
let kubectl: Kubectl

beforeAll(async () => {
  server = await shareApiServer()
  kubectl = createKubectl(server)
}, 300_000)
afterAll(() => server.stop())

async function refit(name: string) {
  const tool = new ProcessGroup([CLI_PROGRAM, 'refit', name, `--kubeconfig=${server.kubeconfig}`], '/')
  return { status: await tool.ended, output: tool.output, errors: tool.errors }
}

it('prints a valid campaign with the best number of rounds, once the first has completed', async () => {
  const trees = {
    trainer: { type: 'Trees' },
    training: { loss: { type: 'SoftmaxCrossEntropy' } },
    completion: { minUpdates: 3 },
    rounds: 300,
    until: { metric: 'auc', patience: 10 },
    publish: 'BestRound',
  }
  await kubectl(['apply', '--filename=-'], minimalRound(trees, 'first'))
  expect(await refit('first')).toMatchObject({
    status: 1,
    output: '',
    errors: expect.stringContaining('first is not started') as string,
  })
  const status = { phase: 'Completed', round: 43, publishedRound: 33 }
  await kubectl([
    'patch',
    'fr/first',
    '--subresource=status',
    '--type=merge',
    '-p',
    JSON.stringify({ status }),
  ])
  const { output, errors } = await refit('fr/first')
  expect(errors).toBe('')
  await kubectl(['apply', '--filename=-'], parse(output) as object)
  const { spec } = JSON.parse(await kubectl(['get', 'fr/first-refit', '--output=json'])) as { spec: object }
  expect(spec).toMatchObject({ rounds: 33, evaluation: { holdoutFraction: 0.01 }, publish: 'OnCompletion' })
  expect(parse(output)).toHaveProperty(['metadata', 'annotations', 'tributary.dev/refit-of'], 'first')
  expect(spec).not.toHaveProperty('until')
  expect((await refit('first')).errors).toContain('first-refit exists already')
})

it('prints no refit of a campaign whose result was withheld', async () => {
  await kubectl(['apply', '--filename=-'], minimalRound({}, 'worse'))
  const cause = {
    reason: 'WorseThanBase',
    message: 'round 3 was not published',
    lastTransitionTime: '2026-01-02T00:00:00Z',
  }
  const status = {
    phase: 'Completed',
    round: 3,
    conditions: [{ type: 'Improved', status: 'False', ...cause }],
  }
  await kubectl([
    'patch',
    'fr/worse',
    '--subresource=status',
    '--type=merge',
    '-p',
    JSON.stringify({ status }),
  ])
  expect(await refit('worse')).toMatchObject({
    status: 1,
    output: '',
    errors: expect.stringContaining(cause.message) as string,
  })
})
