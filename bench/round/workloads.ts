/* What Tributary's pods do in a round of the benchmark: as little as the built-in engine or a Python trainer can. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { checkoutFolder } from '#build/common/paths.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import type { TrainerSettingsInput } from '#federation/trainer/settings.ts'
import type { CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { encodeSafetensors } from '#util/safetensors/file.ts'
import { Random } from '#training/random.ts'

import { denseModel } from '../models.ts'
import { startProcess } from '../processes.ts'

export interface Workload {
  readonly createModel: () => Uint8Array
  readonly plan: Partial<CampaignPlan>
  /** Prepares a pod's empty directory. Returns the pod's variables, and the trainer that it has started, if any. */
  readonly preparePod: (folder: string) => {
    env: Record<string, string>
    trainer?: ReturnType<typeof startProcess>
  }
}

/** 8 inputs, 2 outputs, 2,494,462 parameters: 10 MB. */
const LAYERS = [8, 1100, 2250, 2]
const ROWS = 10
/** As in ResNet-18. */
const TENSORS = 100

/** Unlike Flower's clients, the engine cannot skip training: it takes one step on eight samples and evaluates two. */
export const BUILTIN: Workload = {
  createModel: () => denseModel(LAYERS, 1),
  plan: {},
  preparePod: (folder) => {
    const path = join(folder, 'rows.csv')
    const row = Array.from({ length: 10 }, (_, column) => column / 10).join(',')
    const header = 'a,b,c,d,e,f,g,h,first,second'
    writeFileSync(path, [header, ...Array<string>(ROWS).fill(row)].join('\n'))
    return { env: { TRIBUTARY_DATASET: JSON.stringify({ path, labelColumns: ['first', 'second'] }) } }
  },
}

export function withPythonTrainer(python: string, values: number): Workload {
  const { training } = campaignPlan()
  if (!training?.local) throw new Error('the plan has no local training')
  const trainer = JSON.stringify({ version: 1 } satisfies TrainerSettingsInput)
  return {
    createModel: () => createWeights(values),
    plan: { training: { ...training, training: '{}', local: { ...training.local, trainer } } },
    preparePod: (folder) => {
      const env = { TRIBUTARY_TRAINER: join(folder, 'trainer') }
      mkdirSync(env.TRIBUTARY_TRAINER)
      return {
        env: { ...env, TRIBUTARY_DATASET: JSON.stringify({ path: join(folder, 'unused.csv') }) },
        trainer: startProcess(python, [join(import.meta.dirname, 'empty_trainer.py')], {
          env: { ...env, PYTHONPATH: join(checkoutFolder, 'python/src') },
        }),
      }
    },
  }
}

function createWeights(values: number): Uint8Array {
  const random = new Random(1, 0)
  const size = values / TENSORS
  return encodeSafetensors(
    Array.from({ length: TENSORS }, (_, index) => {
      const weights = Float32Array.from({ length: size }, () => (random.below(2 ** 24) / 2 ** 24 - 0.5) / 10)
      return { name: `layer.${index}`, dtype: 'F32', shape: [size], data: new Uint8Array(weights.buffer) }
    }),
  )
}
