// Campaigns on images and audio: what reaches the pods, and the conditions of manifests that do not fit together.
import { describe, expect, it } from 'vitest'
import type { FileDataset } from '#crds/device-profile/readings.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { readDatasetConfiguration } from '#data-readers/configuration.ts'
import { aCampaign, aHubState, anObservation, aProfile } from '#operator/testing/builders.ts'
import type { Augmentation } from '#training/data/media.ts'
import { decide } from '../decide.ts'
import { buildNodeDataset, getModelDataConfig, withCampaignSettings } from '../training-pod/dataset-config.ts'
import { buildProfileEnv } from '../training-pod/profile-config.ts'
import { getStatisticsDataConfig } from '../training-pod/statistics-config.ts'
import { findDataMismatch } from './data-mismatch.ts'

type Model = Pick<EdgeModelSpec, 'inputs' | 'outputs'>

const { dataset: name, training } = aCampaign().spec
const TABLE: FileDataset = { name, hostPath: '/srv/rows.csv' }
const FRAMES: FileDataset = { ...TABLE, collected: true, frames: true }
const folder = (type: NonNullable<FileDataset['labels']>['type'] = 'Folder'): FileDataset => ({
  name,
  hostPath: '/srv/lights',
  files: '**/*',
  labels: { type },
})

const classes = ['red', 'green']
const image = (output: object = { classes }): Model => ({ inputs: [{ image: {} }], outputs: [output] })
const AUDIO: Model = { inputs: [{ audio: { sampleRate: 8000, seconds: 1 } }], outputs: [{ classes }] }

it.each<[FileDataset, unknown]>([
  [{ ...TABLE, groupBy: ['patient'] }, undefined],
  [TABLE, expect.stringContaining('has no groupBy')],
  [{ ...TABLE, groupBy: ['patient'], reread: 'EachRound' }, expect.stringContaining('already trained on')],
])('checks %j for a Groups split', (dataset, want) => {
  expect(
    findDataMismatch(dataset, withCampaignSettings({}, { evaluation: { split: 'Groups' } }), []),
  ).toEqual(want)
})

describe('findDataMismatch', () => {
  const find = (dataset: FileDataset, model: Model) =>
    findDataMismatch(dataset, getModelDataConfig(model), [dataset, { ...FRAMES, name: 'camera' }])
  const later = (dataset: string) => ({ column: 'state', later: { dataset, withinSeconds: 1 } })

  it.each<[string, FileDataset, Model]>([
    ['a table', TABLE, {}],
    ['images in class folders', folder(), image()],
    ['recordings in class folders', folder(), AUDIO],
    ['a regression from a table of labels', folder('Table'), image({ column: 'age' })],
    ['masks with an ignored value', folder('Masks'), image({ classes, ignore: [255] })],
    ['an autoencoder without labels', folder('None'), image({ reconstruct: true })],
    ['an autoencoder on class folders', folder(), image({ reconstruct: true })],
    ['frames with delayed labels', FRAMES, image(later('switch'))],
  ])('accepts %s', (_, dataset, model) => {
    expect(find(dataset, model)).toBeUndefined()
  })

  it.each<[string, FileDataset, Model]>([
    ['is a table, but the EdgeModel takes images: set its labels', TABLE, image()],
    ['takes audio: use a camera or a folder', { ...TABLE, collected: true }, AUDIO],
    ['remove cacheSize', { ...TABLE, collected: true, cacheSize: '1Gi' }, {}],
    ['the EdgeModel has no inputs[0].image or .audio', folder(), {}],
    ['has camera frames, but the EdgeModel has no inputs[0].image', FRAMES, AUDIO],
    ['has camera frames, which need labels', FRAMES, image({})],
    ['cannot take labels from the camera frames', FRAMES, image(later('camera'))],
    ["must list the directories' names in outputs[0].classes", folder(), image({})],
    ['outputs[0].column needs type Table', folder(), image({ classes, column: 'state' })],
    ['outputs[0].ahead counts rows of a table', folder('Table'), image({ column: 'age', ahead: 1 })],
    ['outputs[0].ahead counts rows of a table', FRAMES, image({ classes, ahead: 1 })],
    ['outputs[0].below needs type Table', folder('Masks'), image({ below: [1] })],
    ['outputs[0].ignore needs type Table or Masks', folder(), image({ classes, ignore: [1] })],
    ['has labels.type Masks, but the EdgeModel takes audio', folder('Masks'), AUDIO],
    ['has labels.type None, but the model needs labels', folder('None'), image()],
  ])('reports: %s', (message, dataset, model) => {
    expect(find(dataset, model)).toContain(message)
  })

  it('reports a Statistics task on files', () => {
    const config = getStatisticsDataConfig({ columns: [{ name: 'age' }] })
    expect(findDataMismatch(folder(), config, [])).toContain('a Statistics task reads only tables')
  })
})

describe('a campaign on files', () => {
  function decideWith(dataset: FileDataset, model: Model, augmentation?: Augmentation) {
    const profile = aProfile()
    const observed = anObservation({
      campaign: aCampaign({ training: { ...training, ...(augmentation && { augmentation }) } }),
      profiles: [{ ...profile, spec: { ...profile.spec, datasets: [dataset] } }],
      hub: aHubState({ known: false }),
    })
    const { actions, status } = decide({
      ...observed,
      model: { ...observed.model!, data: getModelDataConfig(model) },
    })
    const getCondition = (type: string) => status?.conditions?.find((each) => each.type === type)
    return { getCondition, pods: actions.filter(({ kind }) => kind === 'createPod').length }
  }

  it('starts its pods', () => {
    expect(decideWith(folder(), image(), { horizontalFlip: true }).pods).toBeGreaterThan(0)
  })

  it('waits without pods for a profile that can be corrected', () => {
    const { getCondition, pods } = decideWith(TABLE, image())
    expect(getCondition('ParticipantsAvailable')).toMatchObject({ status: 'False', reason: 'DataMismatch' })
    expect([getCondition('Failed')?.status, pods]).toEqual(['False', 0])
  })

  it.each<[FileDataset, Model, Augmentation, string]>([
    [folder(), image(), { gainDecibels: 3 }, 'gainDecibels requires an EdgeModel with audio in its inputs'],
    [folder(), AUDIO, { horizontalFlip: true }, 'and this one takes audio'],
    [TABLE, {}, { brightness: 0.1 }, 'and this one takes columns'],
    [folder(), AUDIO, { shiftSeconds: 100 }, 'shiftSeconds is 100, but a sample lasts 1 s'],
  ])('fails if the augmentation does not fit the model (%#)', (dataset, model, augmentation, message) => {
    expect(decideWith(dataset, model, augmentation).getCondition('Failed')).toMatchObject({
      status: 'True',
      reason: 'DataMismatch',
      message: expect.stringContaining(message) as string,
    })
  })

  it('gives its pods a configuration that they accept', () => {
    const model = getModelDataConfig(image())
    const spec = { training: { augmentation: { horizontalFlip: false, contrast: 0.1 } } }
    const config = withCampaignSettings(model, spec)
    expect(withCampaignSettings(model, spec)).toBe(config)
    const [variable] = buildProfileEnv({
      dataset: buildNodeDataset({ ...folder(), cacheSize: '1Ki' }, config),
    })
    expect(JSON.parse(variable!.value!)).toEqual({
      path: '/data/**/*',
      files: '**/*',
      labels: { type: 'Folder' },
      cacheBytes: 1024,
      labelColumns: [],
      labelClasses: classes,
      image: {},
      augmentation: { contrast: 0.1 },
    })
    expect(() => readDatasetConfiguration(variable!.value!, '/data')).not.toThrow()
  })
})

it.each<[FileDataset, unknown]>([
  [folder('Table'), undefined],
  [folder(), expect.stringMatching(/spec.inputs\[1\] come from a label table: set labels.type to Table/)],
  [FRAMES, expect.stringContaining('has camera frames, but the columns')],
])('checks %j for an image with columns', (dataset, want) => {
  const inputs = [
    { name: 'photo', image: {} },
    { name: 'age', columns: [{ name: 'age' }] },
  ]
  expect(findDataMismatch(dataset, getModelDataConfig({ inputs, outputs: [{ classes }] }), [])).toEqual(want)
})

it.each<[Partial<FileDataset>, Partial<FileDataset>, unknown]>([
  [{ groupBy: ['pump'] }, { groupBy: ['asset'], where: { type: ['failure'] } }, undefined],
  [{}, { time: undefined }, expect.stringContaining('labels has no time')],
  [{ groupBy: ['pump'] }, {}, expect.stringContaining('correct groupBy')],
  [{}, { weightColumn: 'cost' }, expect.stringContaining('remove its weightColumn')],
])('checks %j with delayed labels from %j', (own, ofLabels, want) => {
  const timed = { ...TABLE, time: { column: 'time', format: 'Auto', timeZone: 'UTC' } } as const
  const config = { labelColumns: ['y'], later: { dataset: 'labels', withinSeconds: 60 } }
  expect(findDataMismatch({ ...timed, ...own }, config, [{ ...timed, name: 'labels', ...ofLabels }])).toEqual(
    want,
  )
})

it('sends the groups of files with a key that older pods reject, instead of ignoring them', () => {
  expect(buildNodeDataset({ ...folder('Table'), groupBy: ['patient'] }, {})).toHaveProperty(
    'groupsFiles',
    true,
  )
  expect(buildNodeDataset({ ...TABLE, groupBy: ['patient'] }, {})).not.toHaveProperty('groupsFiles')
})
