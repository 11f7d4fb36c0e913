// Runs one job of trainer.py on two nodes with `tributary run --allow-trainer`.
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { z } from 'zod'

import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { API_VERSION } from '#crds/common/names.ts'
import { Metrics } from '#crds/federated-round/results.ts'
import { computeFileDigest } from '#util/digest.ts'

export const ROUNDS = 4
const JOBS = {
  lora: { learningRate: 0.003, batchSize: 4, metrics: [{ name: 'loss' }] },
  classify: { learningRate: 0.0005, batchSize: 8, metrics: [{ name: 'loss' }, { name: 'accuracy' }] },
}
type Job = keyof typeof JOBS

const Evaluated = z.object({ metrics: Metrics })
const Status = z.object({ initial: Evaluated, history: z.array(Evaluated) })
const Reloaded = z.object({ loss: z.number(), bytes: z.int() })

export interface Outcome {
  /** The held-out metrics before round 1, and after each round. */
  readonly metrics: readonly Readonly<Record<string, number>>[]
  /** The published version has the same float32 tensors as an update. */
  readonly versionBytes: number
  readonly modelBytes: number
}

export async function runCampaign(python: string, folder: string, job: Job): Promise<Outcome> {
  const trainer = ['-B', join(import.meta.dirname, 'trainer.py'), job]
  const environment = { PYTHONPATH: join(checkoutFolder, 'python/src'), OMP_NUM_THREADS: '1' }
  const options = { cwd: folder, environment, timeoutMs: 20 * 60_000 }
  await mkdir(join(folder, 'manifests'), { recursive: true })
  await run(python, [...trainer, 'prepare'], options)
  await writeManifests(folder, job, [python, ...trainer, 'train'])
  const tool = join(checkoutFolder, 'cli/main.ts')
  process.stdout.write(
    await run(process.execPath, [tool, 'run', '.', '--allow-trainer', '--out=out'], options),
  )
  const { initial, history } = Status.parse(
    JSON.parse(await readFile(join(folder, 'out/tickets.status.json'), 'utf8')),
  )
  const metrics = [initial, ...history.toReversed()].map((each) => each.metrics)
  const reloaded = Reloaded.parse(JSON.parse(await run(python, [...trainer, 'check'], options)))
  const reported = metrics.at(-1)?.['loss'] ?? NaN
  if (!(Math.abs(reloaded.loss - reported) < 1e-3))
    throw new Error(
      `${job}: the published version has the loss ${reloaded.loss}; the status says ${reported}`,
    )
  const { size } = await stat(join(folder, 'out/tickets.safetensors'))
  return { metrics, versionBytes: size, modelBytes: reloaded.bytes }
}

async function writeManifests(folder: string, job: Job, command: readonly string[]): Promise<void> {
  const name = 'tickets'
  const { learningRate, batchSize, metrics } = JOBS[job]
  const nodeSelector = { matchLabels: { 'node-role.kubernetes.io/edge': '' } }
  const digest = await computeFileDigest(join(folder, 'model.safetensors'))
  const specs = {
    DeviceProfile: { nodeSelector, datasets: [{ name, hostPath: '/srv/tickets.json', allowTrainers: true }] },
    EdgeModel: { source: { storageUri: 'https://models.example/model.safetensors', digest } },
    FederatedRound: {
      modelRef: { name },
      dataset: name,
      rounds: ROUNDS,
      participants: { profiles: [name] },
      completion: { minUpdates: 2 },
      trainer: { type: 'Container', container: { image: 'registry.example/tickets:1', command, metrics } },
      training: { optimizer: { type: 'Adam', learningRate }, batchSize, seed: 1 },
    },
  }
  for (const [kind, spec] of Object.entries(specs)) {
    const manifest = { apiVersion: API_VERSION, kind, metadata: { name }, spec }
    await writeFile(join(folder, 'manifests', `${kind}.yaml`), JSON.stringify(manifest))
  }
}
