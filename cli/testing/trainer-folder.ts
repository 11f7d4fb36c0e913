// Writes a campaign folder for mean-trainer.ts: one weight that starts at 0, and two devices with the numbers 2 and 6.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { API_VERSION } from '#crds/common/names.ts'
import { encodeSafetensors } from '#util/safetensors/file.ts'

export const MEAN_TRAINER = [process.execPath, join(import.meta.dirname, 'mean-trainer.ts')]

/** Fields that replace those of the container, the data set, the EdgeModel and the FederatedRound; more devices. */
export type TrainerOverrides = Partial<
  Record<'container' | 'dataset' | 'model' | 'round' | 'numbers', object>
>

export function writeTrainerCampaign(folder: string, overrides: TrainerOverrides = {}): void {
  const { container, dataset, model, round, numbers } = overrides
  const manifest = (kind: string, spec: object): void => {
    const object = { apiVersion: API_VERSION, kind, metadata: { name: 'mean' }, spec }
    writeFileSync(join(folder, 'manifests', `${kind}.json`), JSON.stringify(object))
  }
  mkdirSync(join(folder, 'manifests'), { recursive: true })
  const datasets = [{ name: 'numbers', hostPath: '/srv/mean/number.own', allowTrainers: true, ...dataset }]
  manifest('DeviceProfile', { nodeSelector: {}, datasets })
  manifest('EdgeModel', { source: { storageUri: 'configmap://mean/model.safetensors' }, ...model })
  const metrics = [{ name: 'loss' }, { name: 'distance', better: 'Lower' }]
  manifest('FederatedRound', {
    modelRef: { name: 'mean' },
    dataset: 'numbers',
    rounds: 2,
    participants: { profiles: ['mean'] },
    trainer: {
      type: 'Container',
      container: { image: 'registry.example/mean:1', command: MEAN_TRAINER, metrics, ...container },
    },
    ...round,
  })
  const weights = encodeSafetensors([{ name: 'mean', dtype: 'F32', shape: [1], data: new Uint8Array(4) }])
  writeFileSync(join(folder, 'model.safetensors'), weights)
  // The built-in reader would reject this test set.
  writeFileSync(join(folder, 'test.csv'), '\0')
  for (const [device, number] of Object.entries({ a: 2, b: 6, ...numbers })) {
    mkdirSync(join(folder, 'data', device), { recursive: true })
    writeFileSync(join(folder, 'data', device, 'number.own'), String(number))
  }
}
