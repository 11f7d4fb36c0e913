// Tests `training.device` and `training.adapters` from manifest to status, with real processes.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parseAllDocuments } from 'yaml'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { LACKS_GPU_PROVIDER } from '#training/testing/gpu.ts'
import { writeCampaign } from '../testing/campaign-folder.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

const NO_DRIVER = { VK_ICD_FILENAMES: '/none.json' }

function start(device: string, environment = {}, spec = {}): { run: ProcessGroup; folder: string } {
  const folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
  const training = {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD', learningRate: 0.05 },
    batchSize: 8,
    adapters: { type: 'LoRA', rank: 2 },
    device,
  }
  writeCampaign(join(folder, 'campaign'), {
    training,
    personalization: { type: 'Ditto', ditto: { lambda: 1 } },
    ...spec,
  })
  const run = new ProcessGroup([CLI_PROGRAM, 'run', 'campaign', '--out=kept', '--skip-alone'], folder, {
    TMPDIR: folder,
    ...environment,
  })
  onTestFinished(() => {
    run.killAll()
    rmSync(folder, { recursive: true })
  })
  return { run, folder }
}

async function waitForFinalStatus({ run, folder }: ReturnType<typeof start>): Promise<FederatedRoundStatus> {
  expect(await run.ended, run.output + run.errors).toBe(0)
  expect(run.output).toMatch(/\n {2}a(, b)?: version 2, /)
  const objects = parseAllDocuments(readFileSync(join(folder, 'kept/objects.yaml'), 'utf8'))
  const found = objects.find((object) => object.get('kind') === 'FederatedRound')
  return (found!.toJS() as { status: FederatedRoundStatus }).status
}

it.skipIf(LACKS_GPU_PROVIDER)(
  'trains adapters to the same loss on a GPU as when `device: Auto` falls back to the CPU',
  async () => {
    const gpu = await waitForFinalStatus(start('GPU'))
    const cpu = await waitForFinalStatus(start('Auto', NO_DRIVER))
    expect(gpu.trainedOn).toMatchObject([{ device: 'GPU', reason: 'Requested', nodes: ['a', 'b'] }])
    expect(cpu.trainedOn).toMatchObject([{ device: 'CPU', reason: 'NoGpu', nodes: ['a', 'b'] }])
    const [last = NaN, first = NaN] = cpu.history?.map(({ metrics }) => metrics['loss']) ?? []
    expect(last).toBeLessThan(first)
    expect(gpu.history?.[0]?.metrics['loss']).toBeCloseTo(last, 4)
  },
)

it('fails and suggests a fix if the campaign requires a GPU and none is available', async () => {
  const { run } = start('GPU', NO_DRIVER, { completion: { minUpdates: 2, maxAttempts: 1 } })
  expect(await run.ended, run.errors).toBe(1)
  expect(run.output).toMatch(
    /GpuUnusable: training.device is GPU, but .*\(docs\/kinds\/federatedround.md#gpus\); set it to Auto to fall back to the CPU/,
  )
})
