// EdgeModels with an invalid image or audio input, and FederatedRounds with an invalid augmentation.
import { evaluationRound, type InvalidManifest, minimalModel, minimalRound } from './manifests.ts'

const input = (name: string, fields: object, says: string[]): InvalidManifest => ({
  name,
  manifest: minimalModel({ inputs: [fields] }),
  says,
})
const image = (name: string, fields: object, field: string, message: string): InvalidManifest =>
  input(name, { image: fields }, [`spec.inputs[0].image.${field}`, message])

const EXACTLY_ONE = ['spec.inputs[0]', 'set exactly one of columns, image and audio, or only maskOf']
const training = (augmentation: object) => ({
  training: { loss: { type: 'MeanSquaredError' }, augmentation },
})

export const media: InvalidManifest[] = [
  input('an empty input', {}, EXACTLY_ONE),
  input('an input with columns and an image', { columns: [{ name: 'a' }], image: {} }, EXACTLY_ONE),
  input('a window of images', { image: {}, window: { rows: 2, order: 'RowsFirst' } }, [
    'spec.inputs[0].window',
    'requires columns',
  ]),
  input('audio without a rate', { audio: { seconds: 1 } }, ['spec.inputs[0].audio.sampleRate', 'Required']),
  image('a crop without resize', { crop: 224 }, 'crop', 'requires resize'),
  image('a crop larger than resize', { resize: 224, crop: 256 }, 'crop', 'must not be larger than resize'),
  image('a crop with a height', { resize: 9, crop: 8, height: 8 }, 'crop', 'cannot be used with height'),
  image('12 bits', { bitDepth: 12 }, 'bitDepth', 'must be 8 or 16'),
  image('two means', { mean: [0.5, 0.5] }, 'mean', 'must have 1 or 3 values'),
  image('a standard deviation of 0', { std: [0] }, 'std[0]', 'should be greater than 0'),
  {
    name: 'a forecast from an image',
    manifest: minimalModel({ inputs: [{ image: {} }], outputs: [{ column: 'load', ahead: 1 }] }),
    says: ['spec.outputs', 'cannot be used with image or audio'],
  },
  {
    name: 'a brightness above 1',
    manifest: minimalRound(training({ brightness: 20 })),
    says: ['spec.training.augmentation.brightness', 'should be less than or equal to 1'],
  },
  {
    name: 'augmentation in an Evaluation',
    manifest: evaluationRound(training({ horizontalFlip: true })),
    says: ['spec.training.augmentation', 'does not use training.augmentation'],
  },
  ...[0, 65].map((threads) => ({
    name: `${threads} serving threads`,
    manifest: minimalModel({ serving: { nodeSelector: {}, threads } }),
    says: ['spec.serving.threads', 'than or equal to'],
  })),
]
