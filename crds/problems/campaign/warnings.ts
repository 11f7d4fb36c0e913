// The reasons that warn about a campaign's results. Their conditions exist only while they are False.
import { formatList } from '#util/text/shorten.ts'
import { critical, info, warning } from '../advice.ts'
import { DESCRIBE_CAMPAIGN, EDIT_CAMPAIGN, LIST_PODS, LIST_VERSIONS } from '../commands.ts'
import type { Rows } from '../row.ts'

export const lowerLearningRate = (rate: number): string =>
  `spec.training.optimizer.learningRate is ${rate}: try a tenth of it`

/** `columns` is empty if the EdgeModel names none. */
export function scaleColumns(columns: readonly string[], type: 'Standard' | 'Fixed'): string {
  const names =
    columns.length === 0
      ? 'any column'
      : formatList(
          columns.map((name) => JSON.stringify(name)),
          3,
        )
  return `the EdgeModel does not scale ${names}: if the values are far from unit scale, set scale type ${type} in its spec.inputs`
}

export const WARNINGS = {
  NoiseDrownsLearning: {
    brief: "too few nodes for the guarantee's noise",
    conditions: { NoiseTolerable: 'Warning' },
    advice: warning(
      'A round has too few updates for the noise of the guarantee, so the model will hardly learn.',
      'Add nodes or raise spec.participants.perRound, or recreate the campaign with fewer trained parameters, fewer maxRounds or type Rows.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  GroupsChange: {
    conditions: { UpdatesHidden: 'Warning' },
    brief: 'changing groups weaken the masks',
    advice: warning(
      "The masked groups change between rounds, so the hub can estimate each node's update from their sums.",
      'Remove spec.participants.perRound, or recreate the campaign with a Rows guarantee (docs/guides/privacy.md#hide-updates-from-the-hub).',
      DESCRIBE_CAMPAIGN,
    ),
  },
  MembersChanged: {
    conditions: { UpdatesHidden: 'Warning' },
    message: (round: number) =>
      `round ${round} summed the masked histograms of other nodes than the round before, so the hub can estimate those of a node that joined or left from the difference`,
    brief: 'changing members weaken the masks',
    advice: warning(
      'Masks hide the histograms of a node only while its group keeps the same members.',
      'To keep the members, set spec.completion.minUpdates to the number of nodes, and remove spec.participants.perRound. Sums that were sent cannot be taken back.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  RowsNotIndependent: {
    conditions: { GuaranteeApplies: 'Warning' },
    brief: 'a setting weakens the guarantee',
    advice: warning(
      'A setting lets one row decide about others, so the campaign can reveal more than its epsilon states.',
      'Remove the setting that the message names, and recreate the campaign (docs/guides/privacy.md).',
      DESCRIBE_CAMPAIGN,
    ),
  },
  ModelNotFinite: {
    conditions: { Evaluated: 'Warning', Failed: 'Warning' },
    brief: 'the model is NaN or infinite',
    advice: critical(
      'Nodes evaluate the merged model as NaN or infinite, so these rounds are not published.',
      "Lower the learning rates and check the nodes' data. For a container trainer, list BatchNormalization's statistics in spec.trainer.container.runningState. To change spec.trainer, create another FederatedRound.",
      DESCRIBE_CAMPAIGN,
    ),
    note: 'The campaign fails if no round was finite.',
  },
  NoEvaluations: {
    conditions: { Evaluated: 'Warning' },
    advice: warning(
      'No node evaluated the last round, so it has no metrics.',
      'Check spec.evaluation, and that the nodes have enough rows to hold some out. To change spec.evaluation, create another FederatedRound.',
    ),
  },
  MetricMissing: {
    conditions: { Evaluated: 'Warning' },
    advice: warning(
      'The last round lacks a metric that the spec asks for.',
      'Correct spec.evaluation.metrics or spec.until.metric (docs/kinds/federatedround.md#metrics). To change spec.evaluation, create another FederatedRound.',
    ),
    note: 'The metric does not apply to the model or the data, or no node sent statistics or a value for it.',
  },
  NoAnomalyThreshold: {
    conditions: { Evaluated: 'Warning' },
    advice: warning(
      'No node sent anomaly scores, so the version has no threshold and cannot classify.',
      'Hold out more samples with spec.evaluation, or lower spec.survey.minSamples. To change spec.evaluation or spec.survey, create another FederatedRound.',
    ),
  },
  NoBetterThanBaseline: {
    conditions: { BetterThanBaseline: 'Warning' },
    message: (model: string, baseline: string, values: string, remedy: string) =>
      `${model} is no better than the baseline ${baseline}: ${values}${remedy}`,
    advice: warning(
      'The model does not beat a trivial predictor.',
      'Check the labels, the scale of labels and columns, and the learning rate. For rare classes, set spec.training.classWeights. To change spec.training, create another FederatedRound.',
    ),
  },
  GlobalModelServed: {
    conditions: { PersonalizationServed: 'Warning' },
    message: (hasLocalParameters: boolean) =>
      `the metrics describe the personalized models, but agents serve the global model${hasLocalParameters ? ', whose local parameters are untrained' : ''}: create the campaign with personalization.serve Personalized`,
    advice: info(
      'The metrics describe personalized models, but nodes serve the global one.',
      'To serve them, train with spec.personalization.serve: Personalized. To change spec.personalization, create another FederatedRound.',
    ),
  },
  GlobalModelEvaluated: {
    conditions: { PersonalizationServed: 'Warning' },
    message: (version: number, node: string) =>
      `the metrics describe the global model of version ${version}, but nodes such as ${node} serve a personalized one: see the metrics of the campaign that trained it`,
    advice: info(
      'The metrics describe the global model, but nodes serve personalized ones.',
      'For the served models, use the metrics of the campaign that trained the version.',
      LIST_VERSIONS,
    ),
  },
  GroupsDivided: {
    conditions: { SplitRepresentative: 'Warning' },
    brief: 'groups are both trained on and held out',
    advice: warning(
      'Rows of one group are both trained on and held out, so the metrics may be too good for new groups.',
      'Train with spec.evaluation.split: Groups. To change spec.evaluation, create another FederatedRound.',
    ),
  },
  OriginalSplitKept: {
    conditions: { SplitRepresentative: 'Warning' },
    brief: "the retraining's split is unsuitable",
    advice: warning(
      'A retraining does not train on the newest rows, or may be scored on rows that earlier versions trained on.',
      'The message names the cause and the remedy (docs/kinds/edgemodel.md).',
    ),
  },
  SortedByLabel: {
    conditions: { SplitRepresentative: 'Warning' },
    brief: 'the data is sorted by label',
    advice: warning(
      'The data is sorted by label, so nodes evaluate other classes than they train on.',
      'Train with spec.evaluation.split: Stratified. To change spec.evaluation, create another FederatedRound.',
    ),
  },
  NodesNeverCounted: {
    brief: ({ node = 'a node' }) => `${node} was asked, but never counted`,
    conditions: { NodesCounted: 'Warning' },
    advice: warning(
      'Some nodes were asked and never counted, so the metrics may be too good for the whole fleet.',
      'Check that the nodes that the message names are online and do not fail. For slow nodes, see docs/guides/links.md.',
      DESCRIBE_CAMPAIGN,
    ),
    note: 'A node is named after three such rounds (more with FedBuff), or if it missed every round of a shorter campaign.',
  },
  HeldOutChanged: {
    conditions: { RoundsComparable: 'Warning' },
    message: (cause: string, effects: readonly string[]) =>
      `${cause}, so the rounds are not comparable: ${effects.join(', and ')}`,
    brief: 'held-out rows changed between rounds',
    advice: warning(
      'The rounds were evaluated on different samples, so none is the best.',
      'Remove spec.until.patience and spec.publish: BestRound, or train on files that do not change.',
    ),
    note: '`BestRound` publishes the last round, and `until.patience` is ignored.',
  },
  EvaluatorsMissing: {
    conditions: { EvaluatorsScored: 'Warning' },
    advice: warning(
      "The last round lacks an evaluator's score, or the metric that the evaluators should decide by.",
      'Check the nodes that the message names. If they are slow, recreate the campaign with a higher spec.evaluation.deadlineSeconds.',
      DESCRIBE_CAMPAIGN,
    ),
    note: 'The round counts, but the evaluators can neither choose nor approve it.',
  },
  NotImproved: {
    conditions: { Improved: 'Warning' },
    brief: 'not published: no better than its base',
    advice: warning(
      "The result does not beat the base version on the evaluators' data, so it was not published.",
      "Check the participants' newest data and the training settings. To publish such a result, create the campaign without spec.evaluators.mustImprove.",
      DESCRIBE_CAMPAIGN,
    ),
  },
  NotCompared: {
    conditions: { Improved: 'Warning' },
    brief: 'not published: evaluators sent no scores',
    advice: warning(
      'The evaluators did not score both the result and the base version, so the result was not published.',
      'Repair the evaluators that the message names, and create the campaign again.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  LocalStateLost: {
    conditions: { LocalStateIntact: 'Warning' },
    advice: warning(
      "A node's campaign directory was deleted or damaged, so it trained without its local state.",
      'Check the disk and the cleanup jobs of the node that the message names (docs/guides/operations.md#campaign-directory).',
    ),
    note: 'A container trainer, a strategy, a codec or personalization keeps such state.',
  },
  SamePartition: {
    conditions: { TrainerCompatible: 'Warning' },
    brief: 'all nodes read the same partition',
    advice: warning(
      'The Flower app read its partition, which is the same on every node.',
      'Load the data from node_config["data-path"], or use --node-config (docs/guides/flower-nvflare.md).',
    ),
  },
  MissedFirstRound: {
    conditions: { TrainerCompatible: 'Warning' },
    advice: warning(
      'The NVFlare script started after round 0, so it skipped any setup of that round.',
      'If it sets up a protection there, do that in its first training instead, and train again.',
    ),
  },
  KeyNotSent: {
    conditions: { TrainerCompatible: 'Warning' },
    brief: 'the trainer asked for a missing config key',
    advice: warning(
      'The Flower app or NVFlare script asked for a key that was not sent, so it may have used a default.',
      'Set the key in trainer.container.config, or change the app (docs/guides/flower-nvflare.md).',
    ),
  },
  UntestedVersion: {
    conditions: { TrainerCompatible: 'Warning' },
    brief: 'untested Flower or NVFlare release',
    advice: warning(
      "The trainer's Flower or NVFlare is newer than the releases that its adapter is tested with.",
      "Check the results and pass --allow-untested-version, or install the release that the trainer's log names.",
    ),
  },
  PartialModel: {
    conditions: { TrainerCompatible: 'Warning' },
    advice: warning(
      'The Flower app returns only its first arrays, so the published model has the initial values of the others.',
      "Use the published model only together with a node's own arrays, or let the app return all of them.",
    ),
  },
  StatisticsOmitted: {
    conditions: { StatisticsComplete: 'Warning' },
    advice: warning(
      'The statistics leave out part of the data.',
      'Use fewer or wider bins in spec.task.statistics. To change spec.task, create another FederatedRound.',
    ),
    note: 'Nodes suppressed more than 5 % of the values, bins are too narrow for float32, or zones did not fit.',
  },
  PodMemoryLow: {
    conditions: { FitsMemory: 'Warning' },
    brief: "the pods' memory limit may be too low",
    advice: warning(
      'Training may need more memory than its pods have.',
      'Raise spec.template.resources.limits.memory to the estimate in the message.',
      EDIT_CAMPAIGN,
    ),
  },
  AgentMemoryLow: {
    conditions: { FitsMemory: 'Warning' },
    brief: "the agents' memory limit is too low",
    advice: warning(
      "The model's versions are too large for the agents' memory.",
      "Raise the chart's agent.resources.limits.memory to the value in the message.",
    ),
  },
  EditIgnored: {
    brief: 'edit has no effect; recreate the campaign',
    conditions: { SpecApplied: 'Warning' },
    message: (fields: readonly string[]) => `${fields.join(', ')} changed after the campaign had ended`,
    advice: warning(
      'The campaign was edited after it had ended. An ended campaign never runs again, so the edit has no effect.',
      'To run with the fields that the message names, delete the FederatedRound and apply it again, or apply it under another name. Otherwise, undo the edit.',
      EDIT_CAMPAIGN,
    ),
  },
  EditForRetraining: {
    conditions: { SpecApplied: 'Normal' },
    message: (fields: readonly string[]) =>
      `${fields.join(', ')} changed after the campaign had ended, which affects only later retrainings`,
    advice: info(
      'The campaign was edited after it had ended. It does not run again, but EdgeModel {model} copies it for each retraining.',
      'No action is needed: the next copy has the edit.',
    ),
  },
  PodsOutdated: {
    brief: 'pods lack the last edit; delete them',
    conditions: { SpecApplied: 'Warning' },
    message: (pods: readonly string[]) =>
      `an edit of the pods' settings, such as spec.template, has not reached ${formatList(pods, 3)}`,
    advice: warning(
      'An edit applies only to new pods, and some pods are older.',
      'Delete the pods that the message names. To let the open round finish first, suspend the campaign until its pods are gone.',
      LIST_PODS,
    ),
  },
  CompilerWarning: {
    conditions: { CompiledCleanly: 'Warning' },
    advice: warning(
      'The model trains, but perhaps not as intended.',
      'Check the parameters or operators that the message names.',
      'tributary model inspect MODEL_FILE',
    ),
  },
} satisfies Rows
