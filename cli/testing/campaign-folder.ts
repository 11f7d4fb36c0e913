// Writes a small campaign folder (4 features, 2 labels, 2 devices). Device b has reversed columns and an extra one.
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { rowsAsCsv } from '#edge-agent/testing/scripted-campaign.ts'
import { API_VERSION } from '#crds/common/names.ts'

const MODEL = fileURLToPath(new URL('../../libraries/training/testdata/regression.onnx', import.meta.url))
const EDGE = { matchLabels: { site: 'north' } }

/** @param spec overrides for the FederatedRound spec */
export function writeCampaign(folder: string, spec: object = {}): void {
  const manifest = (kind: string, name: string, body: object): void => {
    const object = { apiVersion: API_VERSION, kind, metadata: { name }, spec: body }
    writeFileSync(join(folder, 'manifests', `${kind}.json`), JSON.stringify(object))
  }
  mkdirSync(join(folder, 'manifests'), { recursive: true })
  const hostPath = '/srv/tributary/rows.csv'
  const datasets = [{ name: 'rows', hostPath, labelColumns: ['target', 'other'] }]
  manifest('DeviceProfile', 'gateways', { nodeSelector: EDGE, datasets })
  const source = { storageUri: 'configmap://model/model.onnx' }
  const scale = { type: 'Fixed', fixed: { center: 0.1, width: 0.5 } }
  const missing = { type: 'Fixed', fixed: { value: 0.2 } }
  const columns = ['a', 'b', 'c', 'd'].map((name) => ({ name, ...(name === 'c' && { scale, missing }) }))
  manifest('EdgeModel', 'forecast', { source, inputs: [{ columns }], serving: { nodeSelector: EDGE } })
  manifest('FederatedRound', 'forecast', {
    modelRef: { name: 'forecast' },
    dataset: 'rows',
    rounds: 2,
    participants: { profiles: ['gateways'] },
    completion: { minUpdates: 2, deadlineSeconds: 60 },
    training: {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD', learningRate: 0.05 },
      batchSize: 8,
    },
    ...spec,
  })
  copyFileSync(MODEL, join(folder, 'model.onnx'))
  writeFileSync(join(folder, 'test.csv'), rowsAsCsv(30))
  // The last row has a missing value.
  const rows = `${rowsAsCsv(40)}\n0.1,0.2,0.3,,0.1,0.2`
  for (const [device, text] of Object.entries({ a: rows, b: reverseColumns(rows) })) {
    mkdirSync(join(folder, 'data', device), { recursive: true })
    writeFileSync(join(folder, 'data', device, 'rows.csv'), text)
  }
}

function reverseColumns(table: string): string {
  const [header = '', ...rows] = table.split('\n').map((line) => line.split(',').toReversed().join(','))
  return [`${header},day`, ...rows.map((row) => `${row},Monday`)].join('\n')
}
