// Runs one campaign with `tributary run` in the benchmark's directory, using a real hub, training pods and agents.
import { once } from 'node:events'
import { globSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { API_VERSION } from '#crds/common/names.ts'
import { computeFileDigest } from '#util/digest.ts'

import { readPeakMegabytes, startProcess } from '../processes.ts'
import { TRAINING } from './settings.ts'

const TOOL = join(import.meta.dirname, '../../cli/main.ts')
export const ROUNDS = 4

export interface Outcome {
  /** Path of the published model file. */
  readonly published: string
  readonly podMegabytes: number
}

export async function runCampaign(
  folder: string,
  { name, learningRate, adapters }: { name: string; learningRate: number; adapters?: object },
): Promise<Outcome> {
  await writeManifests(folder, { ...TRAINING, optimizer: { ...TRAINING.optimizer, learningRate }, adapters })
  const out = join(folder, name)
  const tool = startProcess(process.execPath, [TOOL, 'run', folder, `--out=${out}`, '--skip-alone'], {
    env: {},
  })
  let podMegabytes = 0
  const pollTimer = setInterval(() => {
    podMegabytes = Math.max(podMegabytes, readPeakMegabytes(tool.pid ?? NaN, 'train'))
  }, 1000)
  await once(tool, 'exit')
  clearInterval(pollTimer)
  const [published] = globSync(join(out, '**/*.onnx'))
  if (tool.exitCode !== 0 || published === undefined)
    throw new Error(`campaign ${name} failed: ${tool.output()}`)
  return { published, podMegabytes }
}

async function writeManifests(folder: string, training: object): Promise<void> {
  const name = 'texts'
  const nodeSelector = { matchLabels: { 'node-role.kubernetes.io/edge': '' } }
  const digest = await computeFileDigest(join(folder, 'model.onnx'))
  const specs = {
    DeviceProfile: {
      nodeSelector,
      datasets: [{ name, hostPath: '/srv/texts/samples.csv', labelColumns: ['label'] }],
    },
    EdgeModel: {
      source: { storageUri: 'https://models.example/model.onnx', digest },
      serving: { nodeSelector },
    },
    FederatedRound: {
      modelRef: { name },
      dataset: name,
      rounds: ROUNDS,
      participants: { profiles: [name] },
      completion: { minUpdates: 2 },
      evaluation: { holdoutFraction: 0.031 },
      training,
    },
  }
  await mkdir(join(folder, 'manifests'), { recursive: true })
  for (const [kind, spec] of Object.entries(specs)) {
    const manifest = { apiVersion: API_VERSION, kind, metadata: { name }, spec }
    await writeFile(join(folder, 'manifests', `${kind}.yaml`), JSON.stringify(manifest))
  }
}
