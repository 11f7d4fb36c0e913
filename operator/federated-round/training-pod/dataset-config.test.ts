import { expect, it } from 'vitest'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import {
  buildNodeDataset,
  getModelDataConfig,
  getSurveyShape,
  withCampaignSettings,
} from './dataset-config.ts'

const source = { storageUri: 'configmap://model/model.onnx' }
const toConfig = (spec: object) => getModelDataConfig(EdgeModelSpec.parse({ source, ...spec }))
const dataset = { name: 'roads', hostPath: '/srv/roads.csv' }

it('derives the window, label and class thresholds from the EdgeModel', () => {
  const window = { rows: 10, order: 'ColumnsFirst', everySeconds: 1200 }
  const spec = {
    inputs: [{ columns: [{ name: 'speed' }], window }],
    outputs: [{ column: 'service', ahead: 12, below: [0.67, 0.4], classes: ['free', 'slow', 'jammed'] }],
  }
  expect(toConfig(spec)).toEqual({
    featureColumns: ['speed'],
    window,
    labelColumns: ['service'],
    ahead: 12,
    labelLimits: [0.67, 0.4],
  })
})

it.each([
  { name: 'the model names it', labelColumns: ['other'], outputs: [{ column: 'level' }], want: ['level'] },
  {
    name: 'the data set names it',
    labelColumns: ['level'],
    outputs: [{ classes: ['a', 'b'] }],
    want: ['level'],
  },
  { name: 'neither names it', labelColumns: undefined, outputs: undefined, want: [] },
])('resolves the label column when $name', ({ labelColumns, outputs, want }) => {
  const described = labelColumns ? { ...dataset, labelColumns } : dataset
  expect(buildNodeDataset(described, toConfig({ outputs }))).toMatchObject({ labelColumns: want })
})

it('points nodes to the delayed-label file and marks sensor data as collected', () => {
  const spec = DeviceProfileSpec.parse({
    nodeSelector: {},
    sensors: ['vibration', 'inspections'].map((name) => ({
      name,
      mqtt: { address: 'mqtt://192.0.2.20:1883', topic: `press/{device}/${name}` },
      properties: [{ name: 'fault' }],
    })),
    datasets: [
      { name: 'bearing', sensor: 'vibration' },
      { name: 'findings', sensor: 'inspections' },
    ],
  })
  const { datasets } = withFiles({ namespace: 'plant', name: 'presses', spec })
  const later = { dataset: 'findings', withinSeconds: 28_800, otherwise: '0' }
  expect(
    buildNodeDataset(datasets[0]!, toConfig({ outputs: [{ column: 'fault', later }] }), datasets),
  ).toEqual({
    hostPath: '/var/lib/tributary-readings/plant_presses/vibration.sqlite',
    sqlite: { table: 'readings' },
    time: { column: 'time', format: 'Milliseconds', timeZone: 'UTC' },
    groupBy: ['device'],
    reread: 'EachRound',
    collected: true,
    labelColumns: ['fault'],
    labelsFrom: { file: 'inspections.sqlite', withinSeconds: 28_800, otherwise: '0' },
  })
})

it.each([
  { output: { ahead: 1, steps: 3 }, want: { ahead: 1, steps: 3 } },
  {
    output: { scale: { type: 'Standard' }, ignore: [-1] },
    want: { scaledLabels: true, ignoredLabels: [-1] },
  },
  { output: { reconstruct: true }, want: { unlabeled: true } },
  { output: { ahead: 1, steps: 1, scale: {}, reconstruct: false }, want: { ahead: 1 } },
])('sends only the keys that $output needs, because older pods reject others', ({ output, want }) => {
  expect(toConfig({ outputs: [output] })).toStrictEqual(want)
})

it.each([
  { spec: { training: { loss: { type: 'Huber' } }, evaluation: { split: 'Tail' } }, want: {} },
  { spec: { training: { loss: { type: 'Model' } } }, want: { optionalLabels: true } },
  { spec: { training: { loss: { type: 'Model', model: { labels: ['y'] } } } }, want: {} },
  { spec: { evaluation: { split: 'Groups' } }, want: { splitsGroups: true } },
  { spec: { evaluation: { split: 'Stratified' } }, want: { stratified: true } },
])('adds $want for the campaign $spec, always as the same object', ({ spec, want }) => {
  const config = {}
  expect(withCampaignSettings(config, spec)).toStrictEqual(want)
  expect(withCampaignSettings(config, spec)).toBe(withCampaignSettings(config, spec))
})

it('surveys labels only if their scale is Standard', () => {
  const toShape = (scale: object) => getSurveyShape(EdgeModelSpec.parse({ source, outputs: [{ scale }] }))
  expect(toShape({ type: 'Standard' })).toStrictEqual({ columns: 0, classes: 0, labels: 1 })
  expect(toShape({ type: 'Fixed', fixed: { width: 2 } })).toStrictEqual({ columns: 0, classes: 0 })
})

it('sends minCellCount only to Statistics pods', () => {
  const floored = { ...dataset, minCellCount: 25 }
  expect(buildNodeDataset(floored, {})).not.toHaveProperty('minCellCount')
  expect(buildNodeDataset(floored, { otherCategory: true })).toHaveProperty('minCellCount', 25)
})

it('reads each column of several inputs once, with the longest window, and requires it unless all impute it', () => {
  const missing = { type: 'Mean' }
  const window = { rows: 5, order: 'ColumnsFirst' }
  const inputs = [
    {
      name: 'now',
      columns: [
        { name: 'a', missing },
        { name: 'b', missing },
      ],
    },
    { name: 'past', columns: [{ name: 'c' }, { name: 'a' }], window: { ...window, everySeconds: 60 } },
  ]
  expect(toConfig({ inputs })).toEqual({
    featureColumns: ['a', 'b', 'c'],
    optionalColumns: ['b'],
    window: { rows: 5, order: 'RowsFirst', everySeconds: 60 },
    inputs: [
      { name: 'now', columns: ['a', 'b'] },
      { name: 'past', columns: ['c', 'a'], window },
    ],
  })
  expect(getSurveyShape(EdgeModelSpec.parse({ source, inputs })).columns).toBe(3)
})

it('sends nodes nothing new for a single named input', () => {
  const columns = [{ name: 'a' }]
  expect(toConfig({ inputs: [{ name: 'x', columns }] })).toEqual({ featureColumns: ['a'] })
})
