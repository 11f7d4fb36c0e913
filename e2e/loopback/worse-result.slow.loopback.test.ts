// A good model is followed by campaigns that are far worse. Hub, operator, edge controller, training pods and their
// record of trained samples are real; objects are in memory.
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { startLocalCampaign } from '#cli/run/local-campaign.ts'
import { CLI_ENTRY } from '#cli/testing/entry.ts'
import { generateRows, linearModel, noise, toCsv, train, writeJob } from '#cli/testing/job-folder.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { RETAINED_ROUNDS } from '#federation/coordinator/placement.ts'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { federatedRounds } from '#operator/runtime/custom-resources.ts'
import { createClock } from '#util/clock.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'

const ROWS = 600
const row = (index: number) => ({
  p: noise(index),
  q: noise(index, 1),
  label: 2 * noise(index) - noise(index, 1),
})

const SHARED = {
  rounds: 2,
  completion: { minUpdates: 2 },
  evaluation: { split: 'Tail', holdoutFraction: 0.3 },
}
const growTrees = (learningRate: number) => ({
  training: { loss: { type: 'MeanSquaredError' } },
  trainer: { type: 'Trees', trees: { learningRate, histograms: 'Plain' } },
})
const ZONES = { hierarchy: { type: 'Zones', zones: { nodeLabel: 'site' } } }

async function start(stack: AsyncDisposableStack, good: object, dataset: object = {}) {
  const root = await mkdtemp(join(tmpdir(), 'tributary-worse-'))
  stack.defer(() => rm(root, { recursive: true }))
  writeJob(join(root, 'job'), {
    model: linearModel(2, 1),
    modelSpec: { inputs: [{ columns: [{ name: 'p' }, { name: 'q' }] }], outputs: [{ column: 'label' }] },
    dataset: { labelColumns: undefined, ...dataset },
    rounds: { good: { ...SHARED, ...good } },
    row,
    files: Object.fromEntries(
      ['a', 'b'].map((node, at) => [`data/${node}/samples.csv`, toCsv(generateRows(row, at * ROWS, ROWS))]),
    ),
  })
  const { PATH = '' } = process.env
  const campaign = await startLocalCampaign(await readCampaignFolder(join(root, 'job')), root, {
    clock: createClock({ now: () => Date.now(), monotonic: () => performance.now() }),
    random: Math.random,
    log: pino({ level: 'silent' }),
    entry: CLI_ENTRY,
    fetch: () => Promise.reject(new Error('unexpected fetch')),
    program: [process.execPath, fileURLToPath(CLI_ENTRY), 'edge'],
    environment: { PATH, ...COMPILE_CACHE_ENV },
    userEnvironment: {},
  })
  stack.defer(() => campaign.stop())
  const replaceRows = async (next: typeof row): Promise<void> => {
    for (const [at, node] of ['a', 'b'].entries()) {
      await writeFile(join(root, 'next.csv'), toCsv(generateRows(next, at * ROWS, ROWS)))
      await rename(join(root, 'next.csv'), join(root, `job/data/${node}/samples.csv`))
    }
  }
  return { ...campaign, replaceRows }
}

it.each([
  {
    name: 'a network',
    good: train('MeanSquaredError', 0.1),
    bad: train('MeanSquaredError', 30, { optimizer: { type: 'Adam', learningRate: 30 } }),
  },
  { name: 'trees in a zone', good: { ...growTrees(1), ...ZONES }, bad: { ...growTrees(0.001), ...ZONES } },
])('withholds $name until the user insists', { timeout: 300_000 }, async ({ good, bad }) => {
  await using stack = new AsyncDisposableStack()
  const { client, caches } = await start(stack, good)
  const ref = (name: string) => ({ namespace: 'default', name })
  const poll = (name: string) =>
    expect.poll(() => caches.campaigns.get(ref(name))?.status, { timeout: 90_000 })
  const pollModel = () => expect.poll(() => caches.models.list()[0]?.status?.attention)
  await poll('good').toMatchObject({
    phase: 'Completed',
    modelVersion: 'v2',
    comparison: { nodes: 2, samples: 360 },
  })

  const scores = /not published: loss [\d.]+, but v2 has [\d.e-]+$/
  for (const name of ['bad', 'late']) {
    const { spec, ...manifest } = minimalRound(
      { ...SHARED, ...bad, evaluation: { split: 'Random', holdoutFraction: 0.3 } },
      name,
    )
    await client.create(federatedRounds, {
      ...manifest,
      metadata: ref(name),
      spec: FederatedRoundSpec.parse(spec),
    })
    await poll(name).toMatchObject({ phase: 'Completed', attention: expect.stringMatching(scores) as string })
  }
  // The first campaign has trained on about 70 % of the 360 samples that the others hold out.
  const { nodes, samples = 0 } = caches.campaigns.get(ref('bad'))?.status?.comparison ?? {}
  expect([nodes, samples > 70 && samples < 150]).toEqual([2, true])
  await pollModel().toMatch(scores)

  await client.mergePatch(federatedRounds, ref('bad'), { spec: { publishAnyway: true } })
  await poll('bad').toMatchObject({ modelVersion: 'v3', publishedRound: 2 })
  await pollModel().toBeUndefined()
  await client.mergePatch(federatedRounds, ref('late'), { spec: { publishAnyway: true } })
  await poll('late').toMatchObject({ attention: 'spec.publishAnyway has no effect' })
  expect(caches.models.list()[0]?.status?.latestVersion).toBe('v3')
})

it("evaluates the base version with each node's own local parameters", { timeout: 300_000 }, async () => {
  await using stack = new AsyncDisposableStack()
  const personalization = {
    type: 'LocalParameters',
    localParameters: { names: ['layer.weight'] },
    serve: 'Personalized',
  }
  const { client, caches } = await start(stack, { ...train('MeanSquaredError', 0.1), personalization })
  const findStatus = (name: string) => caches.campaigns.get({ namespace: 'default', name })?.status
  await expect.poll(() => findStatus('good')?.modelVersion, { timeout: 90_000 }).toBe('v2')
  // The local parameters start untrained again, so this result beats the file of v2, but not what the nodes serve.
  const { spec, ...manifest } = minimalRound({
    ...SHARED,
    ...train('MeanSquaredError', 0.001),
    personalization,
  })
  const metadata = { namespace: 'default', name: 'slow' }
  await client.create(federatedRounds, { ...manifest, metadata, spec: FederatedRoundSpec.parse(spec) })
  await expect.poll(() => findStatus('slow')?.attention, { timeout: 90_000 }).toMatch(/^not published: loss/)
  expect(findStatus('slow')?.comparison?.base).toEqual(findStatus('good')?.comparison?.metrics)
})

it.each([
  { name: 'at the hub', spec: {} },
  { name: 'in a zone', spec: ZONES },
])(
  'judges each round by the published one when the rows change, $name',
  { timeout: 300_000 },
  async ({ spec }) => {
    await using stack = new AsyncDisposableStack()
    const continual = { ...train('MeanSquaredError', 0.3), ...spec, rounds: 1000, publish: 'EveryRound' }
    const { caches, replaceRows } = await start(stack, continual, { reread: 'EachRound' })
    const getStatus = () => caches.campaigns.list()[0]?.status
    const getPublishedLoss = () => caches.models.list()[0]?.status?.versions?.[0]?.metrics?.['loss']
    const wait = { timeout: 90_000 }
    await expect.poll(getPublishedLoss, wait).toBeLessThan(0.001)

    // The results on these rows still beat the baseline. The held-out rows are new, and right.
    await replaceRows((index) => {
      const next = row(index + 2 * ROWS)
      return index % ROWS < 0.7 * ROWS ? { ...next, label: 0.6 * next.label } : next
    })
    await expect.poll(() => getStatus()?.attention, wait).toMatch(/^not published: loss/)
    const { publishedRound = 0 } = getStatus() ?? {}
    // So many rounds outlast the hub's records of the published one.
    await expect.poll(() => getStatus()?.round, wait).toBeGreaterThan(publishedRound + RETAINED_ROUNDS + 2)
    expect(getPublishedLoss()).toBeLessThan(0.001)

    // No model reaches the old scores on these rows, but the published one is far worse on them than a new one.
    await replaceRows((index) => ({
      ...row(index),
      label: 2 * noise(index) + noise(index, 1) + 0.3 * noise(index, 2),
    }))
    await expect.poll(getPublishedLoss, wait).toBeGreaterThan(0.001)
  },
)
