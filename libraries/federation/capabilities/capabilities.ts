// Each row is a feature, the release that introduced it, and what happens if a program is older.
// `make generate` writes the rows to docs/reference/compatibility.md.
import { hasCorrection } from '../revision.ts'
import type { AggregatorHello, CampaignState } from '../wire/generated/tributary.ts'
import { bypassesZone, failsNode, flag, reports, type Row } from './cells.ts'

const CAMPAIGN_WAITS = { without: 'The campaign waits with `HubOutdated`.' }
const MODEL_WAITS = { without: 'The EdgeModel waits with `HubOutdated`, and its nodes keep serving.' }
const COLLECTOR_EXITS = 'It exits, and so stops collecting. Its error names the field that it does not know.'
const CANNOT_PROTECT = bypassesZone(
  'ProtectionNotSupported',
  'enforce clipping, maxSamples or privacy settings',
)
const WAITS_FOR_OFFLINE_NODES = {
  without: 'The zone reports `OfflineSecondsNotSupported`, and waits for its nodes until its deadline.',
  failure: {
    reason: 'OfflineSecondsNotSupported',
    message:
      "the edge controller's release ignores completion.offlineSeconds, so the zone waits for its offline nodes: upgrade the edge image",
  },
}
const RELOADS_NO_KEYS = "`keys rotate` asks you to delete this program's pod."
const NO_ROLLOUTS = 'does not support spec.rollout: upgrade it; no version is published until then'
const NO_THREADS = 'does not support spec.serving.threads: upgrade it'
const NO_DRIFT_SETTINGS = 'does not support periodSeconds and limit of spec.retraining.drift: upgrade it'
const NO_TASKS = "the training pod's release cannot run Evaluation or Statistics tasks"
const NO_TRAINER = "the training pod's release cannot run a container trainer"
const NO_TREES = "the training pod's release cannot grow trees"
const NO_EVALUATOR = "the pod's release cannot be an evaluator"
const NO_PRIVACY = "the training pod has not announced the campaign's privacy settings, so it gets no work"

export const CAPABILITIES = {
  rollouts: {
    since: '0.2.0',
    feature: '`rollout`',
    hub: reports('RolledOut', 'Unknown', NO_ROLLOUTS),
    agent: 'It measures no gates, ignores `shadowPercent`, and never switches under `requireConfirmation`.',
  },
  exports: {
    since: '0.2.0',
    feature: '`publishTo`',
    hub: reports('Published', 'Unknown', 'does not support spec.publishTo: upgrade it'),
  },
  collectors: {
    since: '0.2.0',
    feature: 'Sensors and actuators',
    hub: reports('Collecting', 'Unknown', 'does not support collector reports'),
  },
  labelSettings: {
    since: '0.3.0',
    feature:
      'Images, audio, cameras, array columns; `steps`, `scale`, `ignore` and `reconstruct` in `outputs`',
    hub: flag('ModelState', 'supportsLabelSettings', MODEL_WAITS),
    controller: 'Release 0.1.0 drops frozen image or audio layers, so its nodes fail with `GraphsUnusable`.',
    pod: 'The node fails with `DatasetUnreadable`, or with `GraphsUnusable` if layers are frozen.',
    agent: 'It accepts no files and has no `predict` for `reconstruct`. Actuators report `ModelMismatch`.',
    collector: 'It exits if it has a camera, or if an actuator uses `class` or a model with these features.',
  },
  tasks: {
    since: '0.3.0',
    feature: 'Evaluation and Statistics tasks; for the hub, also `patience`, `BestRound` and `augmentation`',
    hub: flag('CampaignState', 'supportsTasks', CAMPAIGN_WAITS),
    pod: flag('ParticipantHello', 'runsTasks', failsNode('TaskNotSupported', NO_TASKS)),
  },
  losses: {
    since: '0.3.0',
    feature: 'The loss `Model`, the class weights `SquareRoot`, the split `Stratified`',
    hub: CAMPAIGN_WAITS,
    controller: 'The zone reports `PlanNotFollowed` for `Model` and `SquareRoot`.',
    pod: 'The node fails with `GraphsUnusable` for `Model`, and `DatasetUnreadable` for `Stratified`.',
  },
  pooledMetrics: {
    since: '0.3.0',
    feature: 'Metrics other than the loss, the accuracy and the mean errors',
    hub: 'A campaign whose spec names such a metric waits with `HubOutdated`.',
    controller: 'Its nodes are excluded from these metrics, and counted as `NotSupported`.',
    pod: 'The node is excluded from these metrics, and counted as `NotSupported`.',
  },
  trainers: {
    since: '0.3.0',
    feature: 'A container trainer',
    hub: flag('CampaignState', 'supportsTrainers', CAMPAIGN_WAITS),
    controller: flag(
      'AggregatorHello',
      'supportsTrainers',
      bypassesZone('TrainerNotSupported', "run a container trainer's campaign"),
    ),
    pod: flag('ParticipantHello', 'hasTrainer', failsNode('TrainerNotSupported', NO_TRAINER)),
    agent: 'It reports `AgentOutdated` for a safetensors version. It serves other models, but is not Ready.',
  },
  protection: {
    since: '0.3.0',
    feature: '`clipping`, `maxSamples`, `privacy`, PrivacyBudgets',
    operator: 'It **trains without protection**. A newer one fails that campaign with `PrivacyConflict`.',
    hub: flag('CampaignState', 'supportsProtection', CAMPAIGN_WAITS),
    controller: flag('AggregatorHello', 'supportsProtection', CANNOT_PROTECT),
    pod: {
      ...failsNode('ProtectionNotSupported', NO_PRIVACY),
      without:
        'It exits if it gets the flag `--protection`. Otherwise, under `privacy`, the node fails with `ProtectionNotSupported`.',
    },
  },
  planning: {
    since: '0.3.0',
    feature: '`selection`, `overProvision`, `minCharge`, `maxRefusals`, `bytesPerDay`',
    hub: CAMPAIGN_WAITS,
    controller: "It waits for all its nodes, and does not report each node's time, bytes or rejections.",
    fetcher: 'It reports no battery charge, so its node is asked to train regardless of `minCharge`.',
  },
  imports: {
    since: '0.3.0',
    feature: 'A changed or absent `source`; `oci://`, `s3://`, `hf://`, `edgemodel://`; `promotion`',
    hub: flag('ModelState', 'supportsImports', MODEL_WAITS),
  },
  retention: {
    since: '0.3.0',
    feature: '`revisionHistoryLimit`',
    hub: reports('HistoryLimited', 'False', 'does not support spec.revisionHistoryLimit: upgrade it'),
  },
  rolloutRequests: {
    since: '0.3.0',
    feature: '`abort`, `reject`, `retry` and `promote` in `rollout`; local rollbacks',
    hub: 'It ignores the requests, and `RolledOut` reports `HubOutdated`.',
    agent: 'It never rolls back by itself. To `retry` a version that crashed it, also replace its pod.',
  },
  threads: {
    since: '0.3.0',
    feature: '`serving.threads`',
    hub: flag('ModelState', 'supportsThreads', reports('ThreadsApplied', 'False', NO_THREADS)),
    agent: 'If it or its fetcher is older, it uses one thread, and `ThreadsApplied` reports `ThreadsDiffer`.',
  },
  twins: {
    since: '0.3.0',
    feature: '`report`',
    hub: reports('Reporting', 'Unknown', 'keeps no twins'),
    collector: COLLECTOR_EXITS,
  },
  offers: {
    since: '0.3.0',
    feature: '`microcontrollers`, which needs a `.tflite` source that an older hub rejects',
    hub: reports('ModelsOffered', 'Unknown', 'does not report offers'),
    collector: COLLECTOR_EXITS,
  },
  records: {
    since: '0.3.0',
    feature: 'CampaignRecords, lists of nodes, memory estimates, recovery, personalized serving',
    hub: 'CampaignRecords have only the rounds that the status lists. There are no lists of nodes or memory warnings.',
    agent: 'It cannot upload a version that the hub has lost. It serves no personalized model.',
  },
  independentRows: {
    since: '0.4.0',
    feature: 'A new campaign with a `Rows` guarantee',
    operator: 'As in 0.3.0, **adding a row can change which other rows are held out**.',
    // A hub of 0.3.0 may finish its Rows campaigns, but would reject the settings of a new one.
    hub: { ...CAMPAIGN_WAITS, has: ({ known, revision }: CampaignState) => known || revision !== undefined },
    controller: {
      ...CANNOT_PROTECT,
      has: (hello: AggregatorHello) => hasCorrection(hello, 'independentRows'),
    },
    pod: 'It exits with an error about the unknown setting `independentRows`.',
  },
  groups: {
    since: '0.4.0',
    feature: '`evaluation.split: Groups`',
    operator: 'It cannot send the plan to the hub, so no round starts.',
    pod: 'The node fails with `DatasetUnreadable`.',
  },
  namedInputs: {
    since: '0.4.0',
    feature: 'Named `inputs`. With a single entry, only the operator and the hub must be current',
    operator: 'It uses only the first input, so the source or the data is rejected. Recreate the EdgeModel.',
    hub: flag('ModelState', 'supportsNamedInputs', MODEL_WAITS),
    pod: 'The node fails with `DatasetUnreadable` or `GraphsUnusable`.',
    agent: 'Release 0.3.0 rejects the version. Older agents accept tensors, but no columns or files.',
  },
  padding: {
    since: '0.4.0',
    feature: '`padding` and `maskOf`',
    operator: 'It ignores them, so nodes reject lists of different lengths. Recreate the EdgeModel.',
    hub: MODEL_WAITS,
    pod: 'The node fails with `DatasetUnreadable`.',
    agent: 'Release 0.3.0 rejects a version with padded inputs. Older agents accept only padded tensors.',
  },
  outputKinds: {
    since: '0.4.0',
    feature: '`holds` in `outputs`',
    operator: 'It ignores the field. Recreate the EdgeModel after the upgrade.',
    hub: flag('ModelState', 'supportsOutputKinds', MODEL_WAITS),
    agent:
      'Release 0.3.0 rejects the version. Release 0.2.0 predicts the right class for a classifier. If an output with `holds: Values` has several numbers per sample, rollout gates treat them as class scores and compare only which one is largest.',
    collector: 'If the output is a single logit, its twins have wrong probabilities or none.',
  },
  sampleWeights: {
    since: '0.4.0',
    feature: '`weightColumn`',
    operator: 'It **trains without weights**, and the column may become an input.',
    hub: flag('CampaignState', 'supportsSampleWeights', CAMPAIGN_WAITS),
    controller: 'Release 0.3.0 works. Older ones drop the statistics, so the nodes count as `NotSupported`.',
    pod: 'The node fails with `DatasetUnreadable`.',
  },
  coarseSurvey: {
    since: '0.4.0',
    feature: 'Coarse scales, which a survey learns for sparse columns',
    hub: 'If a column has fewer than 10 values on every node, the campaign fails with `TrainingNotPossible`.',
    pod: "It sends the column's exact mean and deviation, even if they reveal a single value.",
  },
  quantizedForms: {
    since: '0.4.0',
    feature: 'A quantized `.tflite` source, `quantization`',
    operator: 'It ignores `quantization`, so the defaults apply. The status omits that a form is withheld.',
    hub: 'It rejects the source.',
    controller: 'Its nodes neither evaluate nor calibrate the 8-bit form. `quantization.note` counts them.',
    pod: "The node neither evaluates nor calibrates the 8-bit form. The version's `quantization.note` counts such nodes.",
    agent: 'Release 0.3.0 serves the version and its `.tflite` file, but omits the scales from metadata.',
  },
  preparedFiles: {
    since: '0.4.0',
    feature:
      "A data set's `columns`, `stepSeconds`, `sheet` and `time.pattern`; a sensor's `Count`, `validRange` and `whenMissing`",
    operator: 'It **ignores the new fields**.',
    hub: "It lists a node's metrics even if they rest on too few readings, because repeats of a held value count.",
    pod: 'The node fails with `DatasetUnreadable`.',
    collector: COLLECTOR_EXITS,
  },
  fileFormats: {
    since: '0.4.0',
    feature: 'Excel, JSON arrays, FLAC, MP3, BMP, masks in color, the labels `LabelStudio` and `Parquet`',
    pod: 'It skips and counts such images, masks and recordings, or the node fails with `DatasetUnreadable`.',
    agent: 'It rejects such a file with status 400.',
  },
  keyRotation: {
    since: '0.4.0',
    feature: '`keys rotate`, `hub.tlsSecret`',
    operator: 'It ignores `hub.tlsSecret`. It publishes keys only when it starts, so `keys rotate` waits.',
    hub: 'It loads keys only when it starts, so `keys rotate` waits.',
    controller: RELOADS_NO_KEYS,
    pod: RELOADS_NO_KEYS,
    agent: RELOADS_NO_KEYS,
    fetcher: RELOADS_NO_KEYS,
    collector: RELOADS_NO_KEYS,
  },
  sites: {
    since: '0.4.0',
    feature: 'Sites and `includeSites`',
    operator: 'It selects no site. Sites keep serving.',
    hub: 'Each Site reports `HubOutdated`, and keeps serving.',
  },
  retrainingSplit: {
    since: '0.5.0',
    feature: 'A retraining that trains on its newest rows',
    operator: 'Retrainings that it creates hold out all the newest rows, and never train on those rows.',
    hub: 'Newer pods train on the newest rows, but cannot confirm that they do. The retraining reports `OriginalSplitKept`.',
    controller: 'The same as for the hub.',
    pod: "A pod or site keeps the original campaign's split, and does not record the rows that it trains on. The retraining reports `OriginalSplitKept`.",
  },
  conversions: {
    since: '0.5.0',
    feature: "A data set's `where`; `values`, `scale` and `offset` in its `columns`; `groupBy` with `labels`",
    operator: 'It **ignores the new fields**. With `labels`, nodes hold out single files, not groups.',
    pod: 'The node fails with `DatasetUnreadable`, and a site refuses the campaign.',
  },
  trees: {
    since: '0.5.0',
    feature: '`trainer.type: Trees`',
    hub: flag('CampaignState', 'supportsTrees', CAMPAIGN_WAITS),
    controller: flag('AggregatorHello', 'supportsTrees', bypassesZone('TreesNotSupported', 'add histograms')),
    pod: {
      ...flag('ParticipantHello', 'growsTrees', failsNode('TreesNotSupported', NO_TREES)),
      without:
        'With secure aggregation, it exits with an error about the unknown setting `maskedSums`. Otherwise the node fails with `TreesNotSupported`.',
    },
  },
  samplingRate: {
    since: '0.5.0',
    feature: '`rows.samplingRate`, `rows.groupBy`, `protects: Groups`',
    operator:
      'It starts no round, and its CRD rejects every change to the campaign. A PrivacyBudget with `protects: Groups` stops all campaigns on its data set.',
    hub: flag('CampaignState', 'supportsSamplingRate', CAMPAIGN_WAITS),
    controller: flag('AggregatorHello', 'supportsSamplingRate', CANNOT_PROTECT),
    pod: 'It exits with an error about the unknown setting `samplingRate`, but **the epsilon of the round still counts as spent**. A site refuses the campaign.',
  },
  shortNames: {
    since: '0.5.0',
    feature: 'If several EdgeModels share a name, the oldest answers requests that omit the namespace',
    operator: 'Such a request gets status 404.',
    hub: 'The same, and both models report `NameConflict`.',
    agent: 'If it or its fetcher is older, such a request gets status 404.',
  },
  driftSettings: {
    since: '0.5.0',
    feature: '`drift.periodSeconds`, `drift.limit`',
    hub: flag('ModelState', 'supportsDriftSettings', reports('Drifted', 'Unknown', NO_DRIFT_SETTINGS)),
    agent: 'If it or its fetcher is older, it measures drift over periods of one day.',
  },
  plantData: {
    since: '0.5.0',
    feature: '`calendar`, `later` with files, `later.label`, `quality`, `setPoint.payload`',
    pod: 'The node fails with `DatasetUnreadable`, and a site refuses the campaign.',
    collector: COLLECTOR_EXITS,
  },
  commands: {
    since: '0.5.0',
    feature: '`{device}` and `{value}` in payloads; no commands from an untrained version',
    agent: 'An untrained version **still commands the actuators**.',
    collector: 'The same. It also **sends `{device}` and `{value}` without replacing them**.',
  },
  evaluators: {
    since: '0.5.0',
    feature: '`evaluators`',
    operator:
      "It **ignores the field**, and publishes without the evaluators' scores. An evaluator may even train, if a profile in `participants` selects it.",
    hub: flag('CampaignState', 'supportsEvaluators', CAMPAIGN_WAITS),
    pod: {
      ...failsNode('EvaluatorNotSupported', NO_EVALUATOR),
      without:
        'An evaluator gets no work and is reported with `EvaluatorNotSupported`. A site refuses the campaign.',
    },
  },
  offlineSeconds: {
    since: '0.6.0',
    feature: '`completion.offlineSeconds`',
    operator: 'It **ignores the field**, so rounds wait until their deadline.',
    hub: flag('CampaignState', 'supportsOfflineSeconds', CAMPAIGN_WAITS),
    controller: WAITS_FOR_OFFLINE_NODES,
  },
  storedClassWeights: {
    since: '0.6.0',
    feature: '`training.storeClassWeights`',
    operator: 'It **ignores the field**, so the version has no class weights.',
    hub: flag('CampaignState', 'supportsStoredClassWeights', CAMPAIGN_WAITS),
    agent: 'Its metadata lacks `class_weights`, so twins overstate the probability of a rare class.',
    collector: 'Its twins overstate the probability of a rare class.',
  },
  orphanedCollectors: {
    since: '0.6.0',
    feature: 'Stopping a collector whose DeviceProfile is gone',
    hub: 'The collector runs until its pod is removed from the node.',
    collector: 'The same.',
  },
  collectingSites: {
    since: '0.6.0',
    feature: "A site's `--profile`, its policy's `acceptance`, and `later` labels from a site's own log",
    operator:
      "The site reports `CenterOutdated`, and refuses campaigns that take labels from its log. It still collects, serves, and trains on files, but gets no campaign on a sensor's data. An actuator gets its fail-safe command, unless a newer operator has already told the site the columns and classes of the actuator's model.",
    hub: 'Release 0.5.0 works.',
    site: "It does not start with `--profile`, with `acceptance`, or with a policy for a sensor's data set. If you remove these, it starts, but **its actuators get no command, not even the fail-safe**. It gets no campaign on a sensor's data, and refuses campaigns that take labels from its log.",
  },
} satisfies Record<string, Row>

export type Capability = keyof typeof CAPABILITIES
