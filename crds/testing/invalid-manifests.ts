// Manifests with one mistake each, and the errors expected from the API server and the offline validator.
import {
  minimalModel,
  minimalProfile,
  minimalRound,
  type Manifest,
  type InvalidManifest,
} from './manifests.ts'
import { exportDestinations } from './invalid-exports.ts'
import { folders } from './invalid-folders.ts'
import { labels } from './invalid-labels.ts'
import { inputs } from './invalid-inputs.ts'
import { media } from './invalid-media.ts'
import { links } from './invalid-links.ts'
import { microcontrollers } from './invalid-microcontrollers.ts'
import { participants } from './invalid-participants.ts'
import { privacy } from './invalid-privacy.ts'
import { retrainings } from './invalid-retrainings.ts'
import { rollouts } from './invalid-rollouts.ts'
import { sensorsAndActuators } from './invalid-sensors.ts'
import { tasks } from './invalid-tasks.ts'
import { trainers } from './invalid-trainers.ts'
import { trees } from './invalid-trees.ts'
import { lateUpdates, zones } from './invalid-zones.ts'
import { INVALID_FILE_SETTINGS } from './invalid-file-settings.ts'

const regression = { loss: { type: 'MeanSquaredError' } }

const dataset = (fields: Record<string, unknown>): Manifest =>
  minimalProfile({
    datasets: [{ name: 'digits', hostPath: '/srv/digits.csv', labelColumns: ['label'], ...fields }],
  })

const template = (fields: Record<string, unknown>): Manifest => minimalRound({ template: fields })

const rounds: InvalidManifest[] = [
  {
    name: 'a misspelled field',
    manifest: minimalRound({ roundz: 3 }),
    says: ['unknown field "spec.roundz"'],
  },
  {
    name: 'a field from a future version',
    manifest: minimalRound({ encryption: { type: 'Homomorphic' } }),
    says: ['unknown field "spec.encryption"'],
  },
  {
    name: 'a missing modelRef',
    manifest: minimalRound({ modelRef: undefined }),
    says: ['spec.modelRef', 'Required value'],
  },
  {
    name: 'zero rounds',
    manifest: minimalRound({ rounds: 0 }),
    says: ['spec.rounds', 'Invalid value: 0', 'greater than or equal to 1'],
  },
  {
    name: 'a string in place of a number',
    manifest: minimalRound({ rounds: 'ten' }),
    says: ['spec.rounds', 'must be of type integer'],
  },
  {
    name: 'an unknown loss',
    manifest: minimalRound({ training: { loss: { type: 'Hinge' } } }),
    says: ['spec.training.loss.type', '"Hinge"', 'supported values: "SoftmaxCrossEntropy"'],
  },
  {
    name: 'parameters of another loss',
    manifest: minimalRound({ training: { loss: { type: 'MeanSquaredError', huber: { delta: 2 } } } }),
    says: ['spec.training.loss.huber', '"MeanSquaredError"', 'huber requires type Huber'],
  },
  {
    name: 'parameters of another optimizer',
    manifest: minimalRound({ training: { ...regression, optimizer: { type: 'SGD', adam: {} } } }),
    says: ['spec.training.optimizer.adam', '"SGD"', 'adam requires type Adam'],
  },
  {
    name: 'adamW parameters with type Adam',
    manifest: minimalRound({ training: { ...regression, optimizer: { type: 'Adam', adamW: {} } } }),
    says: ['spec.training.optimizer.adamW', '"Adam"', 'adamW requires type AdamW'],
  },
  {
    name: 'nesterov without momentum',
    manifest: minimalRound({ training: { ...regression, optimizer: { sgd: { nesterov: true } } } }),
    says: ['spec.training.optimizer.sgd.nesterov', 'nesterov needs a momentum above 0'],
  },
  {
    name: 'a gradient clipping maximum of 0',
    manifest: minimalRound({ training: { ...regression, gradientClipping: { type: 'Norm', maximum: 0 } } }),
    says: ['spec.training.gradientClipping.maximum', 'Invalid value: 0', 'greater than 0'],
  },
  {
    name: 'duplicate frozen parameters',
    manifest: minimalRound({ training: { ...regression, frozenParameters: ['features.*', 'features.*'] } }),
    says: ['spec.training.frozenParameters[1]', 'Duplicate value: "features.*"'],
  },
  {
    name: 'frozen parameters together with adapters',
    manifest: minimalRound({
      training: { ...regression, adapters: { type: 'LoRA' }, frozenParameters: ['body.*'] },
    }),
    says: ['spec.training.frozenParameters', 'remove frozenParameters'],
  },
  {
    name: 'adapters of rank 0',
    manifest: minimalRound({ training: { ...regression, adapters: { type: 'LoRA', rank: 0 } } }),
    says: ['spec.training.adapters.rank', 'Invalid value: 0', 'greater than or equal to 1'],
  },
  {
    name: 'a learning rate of 0',
    manifest: minimalRound({ training: { ...regression, optimizer: { learningRate: 0 } } }),
    says: ['spec.training.optimizer.learningRate', 'Invalid value: 0', 'greater than 0'],
  },
  {
    name: 'a holdout fraction of 0',
    manifest: minimalRound({ evaluation: { holdoutFraction: 0 } }),
    says: ['spec.evaluation.holdoutFraction', 'Invalid value: 0', 'greater than 0'],
  },
  {
    name: 'a holdout fraction of 1',
    manifest: minimalRound({ evaluation: { holdoutFraction: 1 } }),
    says: ['spec.evaluation.holdoutFraction', 'Invalid value: 1', 'less than 1'],
  },
  {
    name: 'until without a bound',
    manifest: minimalRound({ until: { metric: 'accuracy' } }),
    says: ['spec.until', 'exactly one of atLeast and atMost'],
  },
  {
    name: 'a metric that does not match the loss',
    manifest: minimalRound({ until: { metric: 'meanSquaredError', atMost: 1 } }),
    says: ['spec.until.metric', '"meanSquaredError"', 'apply to MeanSquaredError and Huber'],
  },
  {
    name: 'a quorum larger than perRound',
    manifest: minimalRound({
      participants: { profiles: ['gateway'], perRound: 2 },
      completion: { minUpdates: 3 },
    }),
    says: ['spec.participants.perRound', 'at least completion.minUpdates'],
  },
  {
    name: 'a duplicate profile',
    manifest: minimalRound({ participants: { profiles: ['gateway', 'gateway'] } }),
    says: ['spec.participants.profiles[1]', 'Duplicate value: "gateway"'],
  },
  {
    name: 'a name with a space',
    manifest: minimalRound({ dataset: 'Digits Set' }),
    says: ['spec.dataset', '"Digits Set"', 'lower-case letters, digits, - and .'],
  },
  {
    name: 'a name too long for pod names',
    manifest: minimalRound({}, 'a'.repeat(64)),
    says: ['metadata.name must have at most 63 characters'],
  },
  {
    name: 'a name with upper-case letters',
    manifest: minimalRound({}, 'Digits'),
    says: ['metadata.name', '"Digits"', 'must consist of lower case alphanumeric characters'],
  },
  {
    name: 'a null list item',
    manifest: minimalRound({ participants: { profiles: [null] } }),
    says: ['spec.participants.profiles[0]', 'must be of type string: "null"'],
  },
  {
    name: 'a string in place of an object',
    manifest: minimalRound({ modelRef: 'digits' }),
    says: ['spec.modelRef', 'must be of type object: "string"'],
  },
  {
    name: 'a fraction in place of an integer',
    manifest: minimalRound({ rounds: 2.5 }),
    says: ['spec.rounds', 'must be of type integer: "number"'],
  },
  {
    name: 'several errors at once',
    manifest: minimalRound({ rounds: 0, dataset: 'Digits Set', evaluation: { split: 'Head' } }),
    says: ['spec.rounds', 'spec.evaluation.split', 'some validation rules were not checked'],
  },
]

const strategy = (
  type: string,
  fields: Record<string, unknown>,
  spec: Record<string, unknown> = {},
): Manifest => minimalRound({ aggregation: { strategy: { type, ...fields } }, ...spec })

const few = { participants: { profiles: ['gateway'], perRound: 10 }, completion: { minUpdates: 4 } }

const strategies: InvalidManifest[] = [
  {
    name: 'an unknown strategy',
    manifest: strategy('FedBest', {}),
    says: ['spec.aggregation.strategy.type', '"FedBest"', 'supported values: "FedAvg"'],
  },
  {
    name: 'parameters of another strategy',
    manifest: strategy('FedAvg', { krum: { byzantine: 1 } }),
    says: ['spec.aggregation.strategy.krum', '"FedAvg"', 'krum requires type Krum'],
  },
  {
    name: 'a strategy without its required parameters',
    manifest: strategy('FedProx', {}),
    says: ['spec.aggregation.strategy.type', '"FedProx"', 'type FedProx requires fedProx'],
  },
  {
    name: 'Krum with too few updates',
    manifest: strategy('Krum', { krum: { byzantine: 1 } }, few),
    says: ['spec.completion.minUpdates', 'too low for Krum', '2 * byzantine + 3'],
  },
  {
    name: 'Multi-Krum that selects more updates than the quorum',
    manifest: strategy('MultiKrum', { multiKrum: { byzantine: 0, selected: 5 } }, few),
    says: ['spec.completion.minUpdates', 'too low for MultiKrum', 'byzantine + selected'],
  },
  {
    name: 'Bulyan with too few updates',
    manifest: strategy('Bulyan', { bulyan: { byzantine: 1 } }, few),
    says: ['spec.completion.minUpdates', 'too low for Bulyan', '4 * byzantine + 3'],
  },
  {
    name: 'a trimmed mean that would trim all updates',
    manifest: strategy('TrimmedMean', { trimmedMean: { trimmed: 2 } }, few),
    says: ['spec.completion.minUpdates', 'too low for TrimmedMean', '2 * trimmed + 1'],
  },
  {
    name: 'norm clipping with too few updates',
    manifest: strategy('NormClipping', { normClipping: { byzantine: 2 } }, few),
    says: ['spec.completion.minUpdates', 'too low for NormClipping', '2 * byzantine + 1'],
  },
  {
    name: 'a pairwise strategy without perRound',
    manifest: strategy('GeometricMedian', {}),
    says: ['spec.participants.perRound', '"GeometricMedian"', 'of at most 1024'],
  },
  {
    name: 'FedBuff without a buffer size',
    manifest: strategy('FedBuff', {}),
    says: ['spec.aggregation.strategy.type', '"FedBuff"', 'type FedBuff requires fedBuff'],
  },
  {
    name: 'a quorum that is larger than the buffer',
    manifest: strategy('FedBuff', { fedBuff: { bufferSize: 3 } }, few),
    says: ['spec.completion.minUpdates', 'too high for FedBuff', 'fedBuff.bufferSize'],
  },
  {
    name: 'a buffer that is larger than perRound',
    manifest: strategy('FedBuff', { fedBuff: { bufferSize: 11 } }, few),
    says: ['spec.participants.perRound', 'too low for FedBuff', 'fedBuff.bufferSize'],
  },
  {
    name: 'a maxStaleness above the limit',
    manifest: strategy('FedBuff', { fedBuff: { bufferSize: 4, maxStaleness: 101 } }, few),
    says: ['spec.aggregation.strategy.fedBuff.maxStaleness', '101', 'less than or equal to 100'],
  },
  {
    name: 'SCAFFOLD with an optimizer other than SGD',
    manifest: strategy('Scaffold', {}, { training: { ...regression, optimizer: { type: 'Adam' } } }),
    says: ['spec.training.optimizer.type', '"Adam"', 'Scaffold requires training.optimizer.type SGD'],
  },
  {
    name: 'TopK without error feedback',
    manifest: minimalRound({ transfer: { upload: { codec: { type: 'TopK' } } } }),
    says: ['spec.transfer.upload.errorFeedback', '"TopK"', 'require errorFeedback: true'],
  },
  {
    name: 'error feedback with the lossless codec',
    manifest: minimalRound({ transfer: { upload: { errorFeedback: true } } }),
    says: ['spec.transfer.upload.errorFeedback', 'Float32 is exact'],
  },
  {
    name: 'parameters of another codec',
    manifest: minimalRound({ transfer: { upload: { codec: { type: 'Int8', int4: {} } } } }),
    says: ['spec.transfer.upload.codec.int4', '"Int8"', 'int4 requires type Int4'],
  },
  {
    name: 'a schedule without its parameters',
    manifest: minimalRound({ training: { ...regression, schedule: { type: 'Step' } } }),
    says: ['spec.training.schedule.type', '"Step"', 'type Step requires step'],
  },
]

const pods: InvalidManifest[] = [
  {
    name: 'a linkFraction above 1',
    manifest: minimalRound({ transfer: { linkFraction: 1.5 } }),
    says: ['spec.transfer.linkFraction', 'Invalid value: 1.5', 'less than or equal to 1'],
  },
  {
    name: 'a maxOfflineSeconds below one minute',
    manifest: minimalRound({ maxOfflineSeconds: 30 }),
    says: ['spec.maxOfflineSeconds', 'Invalid value: 30', 'greater than or equal to 60'],
  },
  {
    name: 'a quantity with an unknown unit',
    manifest: template({ resources: { limits: { memory: '1.5GB' } } }),
    says: ['spec.template.resources.limits.memory', '"1.5GB"', '(m|k|Ki|M|Mi|G|Gi|T|Ti)'],
  },
  {
    name: 'an unknown resource name',
    manifest: template({ resources: { limits: { mem: '1Gi' } } }),
    says: ['spec.template.resources.limits', 'a resource must be cpu, memory, ephemeral-storage'],
  },
  {
    name: 'a request above its limit',
    manifest: template({ resources: { requests: { cpu: 3 }, limits: { cpu: '2500m' } } }),
    says: ['spec.template.resources.requests', 'requests.cpu must not exceed limits.cpu'],
  },
  {
    name: 'a pod memory limit too low for training.memoryLimit',
    manifest: minimalRound({
      training: { ...regression, memoryLimit: '900Mi' },
    }),
    says: ['spec.template.resources.limits', 'at least training.memoryLimit plus 192Mi for the process'],
  },
  {
    name: 'a memory limit with an unknown unit',
    manifest: minimalRound({ training: { ...regression, memoryLimit: '64MB' } }),
    says: ['spec.training.memoryLimit', '"64MB"', '(m|k|Ki|M|Mi|G|Gi|T|Ti)'],
  },
  {
    name: 'a toleration with operator Exists and a value',
    manifest: template({ tolerations: [{ key: 'edge', operator: 'Exists', value: 'x' }] }),
    says: ['spec.template.tolerations[0].value', 'operator Exists takes no value'],
  },
]

const modelsAndProfiles: InvalidManifest[] = [
  {
    name: 'a link bandwidth below 1Ki',
    manifest: minimalProfile({ link: { bandwidth: 100 } }),
    says: ['spec.link.bandwidth', '"100"', 'must be at least 1Ki bytes per second'],
  },
  {
    name: 'a scale of width 0',
    manifest: minimalModel({
      inputs: [
        {
          columns: [{ name: 'a' }, { name: 'b', scale: { type: 'Fixed', fixed: { width: 0 } } }],
        },
      ],
    }),
    says: ['spec.inputs[0].columns[1].scale.fixed.width', 'should be greater than 0'],
  },
  {
    name: 'a Fixed scale without parameters',
    manifest: minimalModel({ inputs: [{ columns: [{ name: 'a', scale: { type: 'Fixed' } }] }] }),
    says: ['type Fixed requires fixed'],
  },
  {
    name: 'a scale on a categorical column',
    manifest: minimalModel({
      inputs: [
        {
          columns: [{ name: 'a', categories: ['N', 'E'], scale: { type: 'Fixed', fixed: { width: 2 } } }],
        },
      ],
    }),
    says: ['spec.inputs[0].columns[0].scale', '"Fixed"', 'a column with categories cannot be scaled'],
  },
  {
    name: 'Fixed imputation on a categorical column',
    manifest: minimalModel({
      inputs: [
        {
          columns: [{ name: 'a', categories: ['N', 'E'], missing: { type: 'Fixed', fixed: { value: 2 } } }],
        },
      ],
    }),
    says: [
      'spec.inputs[0].columns[0].missing',
      '"Fixed"',
      'columns with categories must use Refuse or NoCategory',
    ],
  },
  {
    name: 'NoCategory on a numeric column',
    manifest: minimalModel({ inputs: [{ columns: [{ name: 'a', missing: { type: 'NoCategory' } }] }] }),
    says: ['spec.inputs[0].columns[0].missing', '"NoCategory"', 'other columns cannot use NoCategory'],
  },
  {
    name: 'a duplicate input column',
    manifest: minimalModel({ inputs: [{ columns: [{ name: 'a' }, { name: 'a' }] }] }),
    says: ['spec.inputs[0].columns[1]', 'Duplicate value'],
  },
  {
    name: 'a window without order',
    manifest: minimalModel({ inputs: [{ columns: [{ name: 'a' }], window: { rows: 10 } }] }),
    says: ['spec.inputs[0].window.order', 'Required value'],
  },
  {
    name: 'a window with too many values',
    manifest: minimalModel({
      inputs: [
        {
          columns: Array.from({ length: 9 }, (_, place) => ({ name: `c${place}` })),
          window: { rows: 10_000, order: 'RowsFirst' },
        },
      ],
    }),
    says: ['spec.inputs[0].window.rows', 'at most 32768 values (rows times columns)'],
  },
  {
    name: 'a window with a categorical column',
    manifest: minimalModel({
      inputs: [{ columns: [{ name: 'a', categories: ['N', 'E'] }], window: { rows: 2, order: 'RowsFirst' } }],
    }),
    says: ['spec.inputs[0].window', 'windows must be numeric: remove columns with categories'],
  },
  {
    name: 'more class names than the thresholds produce',
    manifest: minimalModel({ outputs: [{ below: [0.5], classes: ['free', 'slow', 'jammed'] }] }),
    says: ['spec.outputs[0].classes', 'must have one more entry than below'],
  },
  {
    name: 'an unsupported source scheme',
    manifest: minimalModel({ source: { storageUri: 'gs://bucket/model.onnx' } }),
    says: ['spec.source.storageUri', '"gs://bucket/model.onnx"', 'configmap://NAME/KEY or https://HOST/PATH'],
  },
  {
    name: 'an https source without a digest',
    manifest: minimalModel({ source: { storageUri: 'https://example.com/model.onnx' } }),
    says: ['spec.source.digest', 'https://example.com/model.onnx', 'requires a digest, sha256:HEX'],
  },
  {
    name: 'a digest that is not SHA-256',
    manifest: minimalModel({ source: { storageUri: 'https://example.com/model.onnx', digest: 'md5:00' } }),
    says: ['spec.source.digest', '"md5:00"', 'sha256: followed by 64 lower-case hexadecimal digits'],
  },
  {
    name: 'the selector operator In without values',
    manifest: minimalProfile({ nodeSelector: { matchExpressions: [{ key: 'site', operator: 'In' }] } }),
    says: ['spec.nodeSelector.matchExpressions[0]', 'operators In and NotIn require values'],
  },
  {
    name: 'an invalid label value',
    manifest: minimalProfile({ nodeSelector: { matchLabels: { site: 'north side' } } }),
    says: ['spec.nodeSelector.matchLabels', '"north side"', 'a label value: letters, digits'],
  },
  {
    name: 'an invalid label key',
    manifest: minimalProfile({ nodeSelector: { matchLabels: { 'the site': 'north' } } }),
    says: ['spec.nodeSelector.matchLabels', 'a label key such as site or example.com/site'],
  },
  {
    name: 'a hostPath that contains ..',
    manifest: dataset({ hostPath: '/srv/../etc/shadow.csv' }),
    says: ['spec.datasets[0].hostPath', '"/srv/../etc/shadow.csv"', 'without hidden or parent directories'],
  },
  ...INVALID_FILE_SETTINGS.map(([fields, field, text]) => ({
    name: `a data set with ${JSON.stringify(fields)}`,
    manifest: dataset({ hostPath: '/srv/x.csv', ...fields }),
    says: [`spec.datasets[0].${field}`, text],
  })),
  {
    name: 'a files pattern that leaves its directory',
    manifest: dataset({ hostPath: '/srv/digits', files: '../*.csv' }),
    says: ['spec.datasets[0].files', '"../*.csv"', 'a file pattern, such as counts-*.csv'],
  },
  {
    name: 'csv settings for a Parquet file',
    manifest: dataset({ hostPath: '/srv/digits.parquet', csv: { delimiter: ';' } }),
    says: ['spec.datasets[0].csv', 'remove it for other files'],
  },
  {
    name: 'sqlite settings for a CSV file',
    manifest: dataset({ sqlite: { table: 'history' } }),
    says: ['spec.datasets[0].sqlite', 'remove it for other files'],
  },
  {
    name: 'longForm without time',
    manifest: dataset({ longForm: { tagColumn: 'tag', valueColumn: 'value' } }),
    says: ['spec.datasets[0].longForm', 'requires time'],
  },
  {
    name: 'weights in long form',
    manifest: dataset({
      time: { column: 't' },
      longForm: { tagColumn: 'a', valueColumn: 'b' },
      weightColumn: 'w',
    }),
    says: ['spec.datasets[0].weightColumn', 'cannot be used with longForm'],
  },
  {
    name: 'a conversion of all columns',
    manifest: dataset({ columns: [{ name: '*', scale: 2 }] }),
    says: ['spec.datasets[0].columns[0].name', 'apply to one column'],
  },
  {
    name: 'weights of files without a label table',
    manifest: dataset({
      hostPath: '/srv/a',
      files: '*',
      labels: { type: 'Folder' },
      labelColumns: undefined,
      weightColumn: 'w',
    }),
    says: ['spec.datasets[0].weightColumn', 'set labels.type to Table'],
  },
  {
    name: 'the same column for tags and values',
    manifest: dataset({ time: { column: 'time' }, longForm: { tagColumn: 'tag', valueColumn: 'tag' } }),
    says: ['spec.datasets[0].longForm.valueColumn', 'must differ from tagColumn'],
  },
  {
    name: 'the same column for date and time of day',
    manifest: dataset({ time: { column: 'time', timeOfDayColumn: 'time' } }),
    says: ['spec.datasets[0].time.timeOfDayColumn', 'must differ from column'],
  },
  {
    name: "a file in the node's root directory",
    manifest: dataset({ hostPath: '/digits.csv' }),
    says: [
      'spec.datasets[0].hostPath',
      '"/digits.csv"',
      'an absolute file path outside /, such as /srv/x.csv',
    ],
  },
  {
    name: 'an unsupported delimiter',
    manifest: dataset({ csv: { delimiter: ':' } }),
    says: ['spec.datasets[0].csv.delimiter', '":"', 'supported values: ","'],
  },
  {
    name: 'line number 0 in skipLines',
    manifest: dataset({ csv: { skipLines: [0] } }),
    says: ['spec.datasets[0].csv.skipLines[0]', '0', 'greater than or equal to 1'],
  },
  {
    name: 'an unquoted decimal as a missing value',
    manifest: dataset({ missing: [-99.9] }),
    says: ['spec.datasets[0].missing[0]', 'integer'],
  },
  {
    name: 'two data sets with the same name',
    manifest: minimalProfile({
      datasets: ['a', 'b'].map((file) => ({
        name: 'digits',
        hostPath: `/srv/${file}.csv`,
        labelColumns: ['label'],
      })),
    }),
    says: ['spec.datasets[1]', 'Duplicate value: {"name":"digits"}'],
  },
  {
    name: 'a data set name that is too long',
    manifest: dataset({ name: 'a'.repeat(254) }),
    says: ['spec.datasets[0].name', 'Too long: may not be more than 253 bytes'],
  },
  {
    name: 'a UTC offset as time zone',
    manifest: dataset({ time: { column: 'time', timeZone: '+01:00' } }),
    says: ['spec.datasets[0].time.timeZone', '"+01:00"', 'such as Europe/Berlin'],
  },
  {
    name: 'an empty labelColumns',
    manifest: dataset({ labelColumns: [] }),
    says: ['spec.datasets[0].labelColumns', 'at least 1 items'],
  },
]

const personalizations: InvalidManifest[] = [
  {
    name: 'an unknown personalization type',
    manifest: minimalRound({ personalization: { type: 'FedPer' } }),
    says: ['spec.personalization.type', '"FedPer"', 'supported values: "LocalParameters", "Ditto"'],
  },
  {
    name: 'parameters of another personalization type',
    manifest: minimalRound({
      personalization: { type: 'Ditto', ditto: { lambda: 1 }, localParameters: { names: ['head.*'] } },
    }),
    says: ['spec.personalization.localParameters', '"Ditto"', 'requires type LocalParameters'],
  },
  {
    name: 'Ditto without parameters',
    manifest: minimalRound({ personalization: { type: 'Ditto' } }),
    says: ['spec.personalization.type', '"Ditto"', 'type Ditto requires ditto'],
  },
  {
    name: 'LocalParameters without parameters',
    manifest: minimalRound({ personalization: { type: 'LocalParameters' } }),
    says: ['spec.personalization.type', 'type LocalParameters requires localParameters'],
  },
  {
    name: 'an empty list of local parameter names',
    manifest: minimalRound({ personalization: { type: 'LocalParameters', localParameters: { names: [] } } }),
    says: ['spec.personalization.localParameters.names', 'at least 1 items'],
  },
  {
    name: 'a Ditto lambda of 0',
    manifest: minimalRound({ personalization: { type: 'Ditto', ditto: { lambda: 0 } } }),
    says: ['spec.personalization.ditto.lambda', 'Invalid value: 0', 'greater than 0'],
  },
]

export const INVALID_MANIFESTS: InvalidManifest[] = [
  ...rounds,
  ...tasks,
  ...trainers,
  ...trees,
  ...strategies,
  ...personalizations,
  ...lateUpdates,
  ...zones,
  ...pods,
  ...modelsAndProfiles,
  ...labels,
  ...inputs,
  ...media,
  ...folders,
  ...microcontrollers,
  ...links,
  ...participants,
  ...privacy,
  ...rollouts,
  ...sensorsAndActuators,
  ...retrainings,
  ...exportDestinations,
]
