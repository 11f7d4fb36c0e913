// Runs a campaign on one node's folder of images with `tributary run`, and measures its training pod.
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { API_VERSION } from '#crds/common/names.ts'
import { computeFileDigest } from '#util/digest.ts'

import { readCpuSeconds, readPeakMegabytes, startProcess } from '../processes.ts'

const TOOL = join(import.meta.dirname, '../../cli/main.ts')
const POLL_MS = 100

interface Campaign {
  readonly image: object
  readonly rounds: number
  readonly frozenParameters?: readonly string[]
}

interface Usage {
  /** CPU time of the training pod, from its start. */
  readonly podSeconds: number
  readonly podMegabytes: number
  /** Elapsed time of the whole command, with compilation, publishing and rollout. */
  readonly elapsedSeconds: number
}

export async function runCampaign(folder: string, campaign: Campaign): Promise<Usage> {
  await writeManifests(folder, campaign)
  const start = performance.now()
  const tool = startProcess(process.execPath, [TOOL, 'run', folder, '--skip-alone'], { env: {} })
  let podSeconds = 0
  let podMegabytes = 0
  const pollTimer = setInterval(() => {
    podSeconds = Math.max(podSeconds, readCpuSeconds(tool.pid ?? NaN, 'train'))
    podMegabytes = Math.max(podMegabytes, readPeakMegabytes(tool.pid ?? NaN, 'train'))
  }, POLL_MS)
  await once(tool, 'exit')
  clearInterval(pollTimer)
  if (tool.exitCode !== 0) throw new Error(`campaign in ${folder} failed: ${tool.output()}`)
  return { podSeconds, podMegabytes, elapsedSeconds: (performance.now() - start) / 1000 }
}

async function writeManifests(folder: string, { image, rounds, frozenParameters }: Campaign): Promise<void> {
  const name = 'images'
  const nodeSelector = { matchLabels: { 'node-role.kubernetes.io/edge': '' } }
  const digest = await computeFileDigest(join(folder, 'model.onnx'))
  const specs = {
    DeviceProfile: {
      nodeSelector,
      datasets: [{ name, hostPath: '/srv/images', files: '**/*', labels: { type: 'Folder' } }],
    },
    EdgeModel: {
      source: { storageUri: 'configmap://images/model.onnx', digest },
      inputs: [{ image }],
      outputs: [{ classes: ['red', 'yellow', 'green'] }],
      serving: { nodeSelector },
    },
    FederatedRound: {
      modelRef: { name },
      dataset: name,
      rounds,
      participants: { profiles: [name] },
      completion: { minUpdates: 1, deadlineSeconds: 3600 },
      evaluation: { holdoutFraction: 0.1 },
      training: {
        loss: { type: 'SoftmaxCrossEntropy' },
        optimizer: { type: 'SGD', learningRate: 0.05 },
        epochs: 1,
        batchSize: 32,
        frozenParameters,
      },
    },
  }
  await mkdir(join(folder, 'manifests'), { recursive: true })
  for (const [kind, spec] of Object.entries(specs)) {
    const manifest = { apiVersion: API_VERSION, kind, metadata: { name }, spec }
    await writeFile(join(folder, 'manifests', `${kind}.yaml`), JSON.stringify(manifest))
  }
}
