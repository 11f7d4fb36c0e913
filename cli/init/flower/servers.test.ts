// Gives the dry runs of testdata/servers.py, with Flower's real strategies, to the steps that judge them.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { checkoutFolder } from '#build/common/paths.ts'
import { ensureClientsPython } from '#e2e/clients/python.ts'
import { compareConfigs } from './configs.ts'
import { DryRunReport } from './dry-run.ts'
import { propose } from './propose.ts'
import { findStrategy } from './strategy.ts'

let reports: Record<string, unknown[]>

beforeAll(async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'tributary-flower-'))
  const env = { PYTHONPATH: join(checkoutFolder, 'python/src'), FLWR_TELEMETRY_ENABLED: '0' }
  const script = join(import.meta.dirname, 'testdata/servers.py')
  execFileSync(await ensureClientsPython(), [script], { cwd, env, stdio: 'pipe' })
  reports = JSON.parse(readFileSync(join(cwd, 'reports.json'), 'utf8')) as typeof reports
  rmSync(cwd, { recursive: true })
}, 300_000)

async function judge(server: string, nodes = 8, changes: Partial<DryRunReport> = {}) {
  const read = (run: number) => DryRunReport.parse(reports[server]?.[run])
  await compareConfigs(read(0), read(1), () => Promise.resolve(read(0)))
  return propose('a', { ...read(0), ...changes }, await findStrategy([read(0), read(1)]), nodes)
}

it.each([
  ['FedProx', { type: 'FedAvg' }, 2],
  ['float16', { type: 'FedAvg' }, 2],
  ['FedAvgM', { fedAvgM: { serverLearningRate: 0.7, serverMomentum: 0.8 } }, 2],
  ['FedAdagrad', { type: 'FedAdagrad' }, 2],
  ['FedAdam', { fedAdam: { serverLearningRate: 0.2, beta1: 0.9, beta2: 0.99, tau: 0.001 } }, 2],
  ['FedYogi', { type: 'FedYogi' }, 2],
  ['FedMedian', { type: 'Median' }, 2],
  ['FedTrimmedAvg', { trimmedMean: { trimmed: 2 } }, 5],
  ['Krum', { krum: { byzantine: 1 } }, 5],
  ['MultiKrum', { multiKrum: { byzantine: 1, selected: 3 } }, 5],
  ['Bulyan', { bulyan: { byzantine: 1 } }, 7],
  ['older FedAvg', { type: 'FedAvg' }, 2],
  ['older FedAvgM', { type: 'FedAvgM' }, 2],
  ['older FedAdam', { fedAdam: { tau: 1e-9 } }, 2],
  ['older Krum', { multiKrum: { selected: 2 } }, 5],
  ['older Bulyan', { type: 'Bulyan' }, 7],
])('confirms the merge of %s as %j, with a quorum of %i', async (server, strategy, minUpdates) => {
  const { campaign } = await judge(server)
  expect(campaign.fields).toMatchObject({ rounds: 4, aggregation: { strategy }, completion: { minUpdates } })
})

it('gives all updates the same weight if the app takes a plain mean', async () => {
  expect((await judge('plain mean')).campaign.fields).toMatchObject({ aggregation: { maxSamples: 1 } })
})

it.each([
  ['QFedAvg', 'weighs by another loss'],
  ['noise', 'set spec.privacy instead'],
  ['late change', 'merges in a way that Tributary lacks'],
  ['clipping', 'merges in a way that Tributary lacks'],
  ['capped', 'merges in a way that Tributary lacks'],
  ['filtered', 'merges in a way that Tributary lacks'],
  ['by count', 'the number of nodes or chance (train lr)'],
  ['plateau', 'the number of nodes or chance (train lr)'],
  ['side effect', 'the number of nodes or chance (train lr)'],
])('refuses the server "%s"', async (server, reason) => {
  await expect(judge(server)).rejects.toThrow(reason)
})

it.each([
  ['by node', 0, "'region' differs by node to train in round 1"],
  ['query', 0, "sends 'query' messages"],
  ['stateful', 1, "computes 'loss' in its central evaluation from the state of its strategy"],
])('refuses the server "%s" during dry run %i', (server, run, reason) => {
  expect(reports[server]?.[run]).toEqual({
    problem: 'Refused',
    message: expect.stringContaining(reason) as string,
  })
})

it('refuses early stopping, and warns of a value that is drawn once for each run', async () => {
  const run = (...stamps: string[]) => ({ configs: stamps.map((stamp) => ({ 'train path': stamp })) })
  const repeat = () => Promise.resolve(run('c', 'c'))
  await expect(compareConfigs(run('a', 'a'), run('a'), repeat)).rejects.toThrow('runs 2 or 1 rounds')
  expect(await compareConfigs(run('a', 'a'), run('b', 'b'), repeat)).toEqual([
    'the config differs in each run, but the nodes get the recorded train path, such as a',
  ])
  expect(await compareConfigs(run('"a/1"', '"a/2"'), run('"b/1"', '"b/2"'), repeat)).toHaveLength(1)
  await expect(compareConfigs(run('1', '2'), run('3', '4'), repeat)).rejects.toThrow('or chance')
})

it("finds metrics that only the last round has, and records a path in the app's directory as a relative one", () => {
  const { centralMetrics, configs } = DryRunReport.parse(reports['final test']?.[0])
  expect(centralMetrics).toEqual(['val_loss', 'test_loss'])
  expect(configs[0]?.['train save_path']).toBe('"./results"')
})

it('maps a share of the nodes if their number is known, and otherwise says that it does not', async () => {
  expect((await judge('FedAvg', 10)).campaign.fields).toMatchObject({
    participants: { perRound: 5 },
    completion: { minUpdates: 3 },
  })
  expect((await judge('FedAvg', 0)).notes[0]).toContain('but the campaign asks all')
})

it.each([
  ['MultiKrum', 'weighs them equally'],
  ['FedTrimmedAvg', 'adjust trimmed'],
  ['float16', 'integer tensors keep their initial values'],
])('says how %s differs from Flower', async (server, text) => {
  const { notes, warnings } = await judge(server)
  expect([...notes, ...warnings].join('\n')).toContain(text)
})

it("declares metrics under Tributary's names, or under valid ones", async () => {
  const { campaign } = await judge('FedAvg', 8, { nodeMetrics: ['mAP50(B)', 'val_acc', 'train_loss'] })
  const metrics = [
    { name: 'train_loss', reportAs: 'loss' },
    { name: 'val_acc', reportAs: 'accuracy' },
    { name: 'mAP50(B)', reportAs: 'mAP50_B_' },
  ]
  expect(campaign.fields).toMatchObject({ trainer: { container: { metrics } } })
})

it('reports the test loss as loss if the central evaluation has a training loss too', async () => {
  const names = { centralMetrics: ['train_loss', 'test_loss'], nodeMetrics: ['val_acc', 'test_acc'] }
  const metrics = [
    { name: 'train_loss' },
    { name: 'test_loss', reportAs: 'loss' },
    { name: 'val_acc' },
    { name: 'test_acc', reportAs: 'accuracy' },
  ]
  expect((await judge('FedAvg', 8, names)).campaign.fields).toHaveProperty(
    'trainer.container.metrics',
    metrics,
  )
})
