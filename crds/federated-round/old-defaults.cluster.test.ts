// Tests which edits of the defaults that release 0.6 stored the API server accepts.
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { captureRejection, createKubectl } from '../testing/cluster.ts'
import { minimalRound } from '../testing/manifests.ts'
import { shareApiServer } from '../testing/shared-api-server.ts'

let server: ApiServer

beforeAll(async () => {
  server = await shareApiServer()
})

afterAll(() => server.stop())

const loss = { type: 'SoftmaxCrossEntropy' }
const STORED = {
  completion: { minUpdates: 1 },
  evaluation: { split: 'Tail' },
  training: { loss, optimizer: { learningRate: 0.01 }, epochs: 1, batchSize: 32 },
}

async function create(name: string, spec: Record<string, unknown>, status: object) {
  const kubectl = createKubectl(server)
  await kubectl(['create', '--filename=-'], minimalRound(spec, name))
  const patch = `--patch=${JSON.stringify({ status: { phase: 'Training', ...status } })}`
  await kubectl(['patch', 'federatedround', name, '--subresource=status', '--type=merge', patch])
  return (edited: Record<string, unknown>) =>
    captureRejection(kubectl(['replace', '--filename=-'], minimalRound(edited, name)))
}

it.each([
  ['before', {}],
  ['after', { settings: { defaultsOf: '0.6' } }],
])('lets the manifest of an old campaign replace it, %s the operator has seen it', async (name, status) => {
  const replace = await create(name, STORED, status)
  expect(await replace({})).toBeUndefined()
  expect(await replace(STORED)).toBeUndefined()
  expect(await replace({ evaluation: { split: 'Random' } })).toContain('evaluation cannot be changed')
  for (const fields of [{ epochs: 2 }, { seed: 1 }, { output: 'y' }, { optimizer: { type: 'Adam' } }])
    expect(await replace({ training: { loss, ...fields } })).toContain('training cannot be changed')
})

it('lets no other campaign gain or lose these values', async () => {
  const status = { settings: { split: 'Stratified' } }
  expect(await (await create('open', {}, status))(STORED)).toContain('evaluation cannot be changed')
  expect(await (await create('written', STORED, status))({})).toContain('training cannot be changed')
})
