// Reads examples/quickstart. The chart needs the example's data path, and `helm test` reuses its model and manifests.
import { readFileSync } from 'node:fs'
import { parse } from 'yaml'

const read = (path: string): Buffer =>
  readFileSync(new URL(`../examples/quickstart/${path}`, import.meta.url))

const readSpec = (name: string): unknown =>
  (parse(read(`manifests/${name}.yaml`).toString()) as { spec: unknown }).spec

const { datasets } = readSpec('device-profile') as { datasets: [{ name: string; hostPath: string }] }

export const QUICK_START = {
  dataset: datasets[0].name,
  file: datasets[0].hostPath,
  modelFile: read('model.onnx'),
  model: readSpec('edge-model') as object,
  campaign: readSpec('federated-round') as object,
}
