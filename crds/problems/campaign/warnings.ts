// The reasons that warn about a campaign's results. Their conditions exist only while they are False.
import { formatList } from '#util/text/shorten.ts'
import { critical, info, warning } from '../advice.ts'
import { DESCRIBE_CAMPAIGN, EDIT_CAMPAIGN, LIST_PODS, LIST_VERSIONS } from '../commands.ts'
import type { Rows } from '../row.ts'
import { WITHHELD } from './withheld.ts'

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
      'A round has too few updates to outweigh the noise that the privacy guarantee adds, so the model will hardly learn.',
      'Add nodes, or raise spec.participants.perRound. Or recreate the campaign with fewer trained parameters, a lower spec.privacy.guarantee.maxRounds or a Rows guarantee.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  GroupsChange: {
    conditions: { UpdatesHidden: 'Warning' },
    brief: 'changing groups weaken the masks',
    advice: warning(
      "The groups of secure aggregation change between rounds. By comparing the groups' sums, the hub can estimate each node's update.",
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
      'A round summed the masked histograms of different nodes than the round before. From the difference, the hub can estimate the histograms of a node that joined or left.',
      'To keep the same nodes in every round, set spec.completion.minUpdates to the number of nodes, and remove spec.participants.perRound. This does not protect the sums that the hub already has.',
      DESCRIBE_CAMPAIGN,
    ),
  },
  ModelNotFinite: {
    conditions: { Evaluated: 'Warning', Failed: 'Warning' },
    brief: 'the model is NaN or infinite',
    advice: critical(
      'Nodes got NaN or infinite results when they evaluated the merged model. Rounds with such results are not published.',
      "Lower the learning rates and check the nodes' data. For a container trainer, list BatchNormalization's statistics in spec.trainer.container.runningState. To change spec.trainer, create another FederatedRound.",
      DESCRIBE_CAMPAIGN,
    ),
    note: 'The campaign fails if no round had finite results.',
  },
  NoEvaluations: {
    conditions: { Evaluated: 'Warning' },
    advice: warning(
      'The last round has no metrics, because no node evaluated its model.',
      'Check spec.evaluation. Also check that the nodes have enough rows to hold some out for evaluation. To change spec.evaluation, create another FederatedRound.',
    ),
  },
  MetricMissing: {
    conditions: { Evaluated: 'Warning' },
    advice: warning(
      'The last round lacks a metric that the spec asks for.',
      'Correct spec.evaluation.metrics or spec.until.metric (docs/kinds/federatedround.md#metrics). To change spec.evaluation, create another FederatedRound.',
    ),
    note: 'Either the metric does not apply to this model or data, or no node sent the numbers that it is computed from.',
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
      `the metrics describe the personalized models, but agents ${hasLocalParameters ? 'will answer no requests, because the local parameters are untrained in' : 'serve'} the global model: create the campaign with personalization.serve Personalized`,
    advice: info(
      'The metrics describe personalized models, but nodes serve the global one.',
      'To serve the personalized models, create another FederatedRound with spec.personalization.serve set to Personalized.',
    ),
  },
  GlobalModelEvaluated: {
    conditions: { PersonalizationServed: 'Warning' },
    message: (version: number, node: string) =>
      `the metrics describe the global model of version ${version}, but nodes such as ${node} serve a personalized one: see the metrics of the campaign that trained it`,
    advice: info(
      'The metrics describe the global model, but nodes serve personalized ones.',
      'To judge the personalized models, read the metrics of the campaign that trained this version.',
      LIST_VERSIONS,
    ),
  },
  GroupsDivided: {
    conditions: { SplitRepresentative: 'Warning' },
    brief: 'groups are both trained on and held out',
    advice: warning(
      'Some rows of a group, such as one patient, are trained on while others are held out. The model may therefore do worse on new groups than the metrics suggest.',
      'Create another FederatedRound with spec.evaluation.split set to Groups. If a node has only one group, score the model on evaluators with other groups.',
    ),
  },
  OriginalSplitKept: {
    conditions: { SplitRepresentative: 'Warning' },
    brief: "the retraining's split is unsuitable",
    advice: warning(
      'This retraining could not split the data as usual. Either it does not train on the newest rows, or it may be evaluated on rows that earlier versions trained on.',
      'The message names the cause and the remedy (docs/kinds/edgemodel.md).',
    ),
  },
  SortedByLabel: {
    conditions: { SplitRepresentative: 'Warning' },
    brief: 'the data is sorted by label',
    advice: warning(
      'The data is sorted by label, so the held-out rows have different classes than the training rows.',
      'Create another FederatedRound with spec.evaluation.split set to Stratified.',
    ),
  },
  NodesNeverCounted: {
    brief: ({ node = 'a node' }) => `${node} was asked, but never counted`,
    conditions: { NodesCounted: 'Warning' },
    advice: warning(
      'Some nodes were asked to take part, but never contributed to a round. The model may do worse on the whole fleet than the metrics suggest.',
      'The message names the nodes. Check that they are online and do not fail. For slow nodes, see docs/guides/links.md.',
      DESCRIBE_CAMPAIGN,
    ),
    note: 'The warning appears once a node has missed three rounds (more with FedBuff), or every round of a shorter campaign.',
  },
  HeldOutChanged: {
    conditions: { RoundsComparable: 'Warning' },
    message: (cause: string, effects: readonly string[]) =>
      `${cause}, so the rounds are not comparable: ${effects.join(', and ')}`,
    brief: 'held-out rows changed between rounds',
    advice: warning(
      'The rounds were evaluated on different samples, so their metrics cannot be compared.',
      'Train on files that do not change. Or remove spec.until.patience, and do not set spec.publish to BestRound.',
    ),
    note: '`publish: BestRound` then publishes the last round, and `until.patience` is ignored.',
  },
  EvaluatorsMissing: {
    conditions: { EvaluatorsScored: 'Warning' },
    advice: warning(
      "The evaluators' scores of the last round are incomplete. Either an evaluator sent no score, or the scores lack a required metric.",
      'Check the nodes that the message names. If they are slow, recreate the campaign with a higher spec.evaluation.deadlineSeconds.',
      DESCRIBE_CAMPAIGN,
    ),
    note: 'The round still counts, but `evaluators.chooseRound` and `evaluators.mustImprove` cannot use its scores.',
  },
  ...WITHHELD,
  LocalStateLost: {
    conditions: { LocalStateIntact: 'Warning' },
    advice: warning(
      'A node trained without the state that it keeps between rounds, because its campaign directory was deleted or damaged.',
      'Check the disk and the cleanup jobs of the node that the message names (docs/guides/operations.md#campaign-directory).',
    ),
    note: 'Container trainers, personalization, and some strategies and codecs keep such state.',
  },
  SamePartition: {
    conditions: { TrainerCompatible: 'Warning' },
    brief: 'all nodes read the same partition',
    advice: warning(
      'The Flower app read partition-id or num-partitions, which are the same on every node. All nodes probably train on the same demo data.',
      'Load the data from node_config["data-path"], or use --node-config (docs/guides/flower-nvflare.md).',
    ),
  },
  MissedFirstRound: {
    conditions: { TrainerCompatible: 'Warning' },
    advice: warning(
      'The NVFlare script started after round 0, so it skipped any setup that it does only in round 0.',
      'If that setup adds a protection such as differential privacy, make the script run it the first time that it trains, whatever the round. Then train again.',
    ),
  },
  KeyNotSent: {
    conditions: { TrainerCompatible: 'Warning' },
    brief: 'the trainer asked for a missing config key',
    advice: warning(
      'The Flower app or NVFlare script asked for a config key that the campaign did not send, so it may have used a default.',
      'Set the key in trainer.container.config, or change the app (docs/guides/flower-nvflare.md).',
    ),
  },
  UntestedVersion: {
    conditions: { TrainerCompatible: 'Warning' },
    brief: 'untested Flower or NVFlare release',
    advice: warning(
      "The trainer uses a newer release of Flower or NVFlare than Tributary's adapter was tested with.",
      "Check the results and pass --allow-untested-version, or install the release that the trainer's log names.",
    ),
  },
  PartialModel: {
    conditions: { TrainerCompatible: 'Warning' },
    advice: warning(
      "The Flower app returns only some of the model's parameter arrays. In the published model, the other arrays keep their initial values.",
      'Make the app return all arrays. Or use the published model only together with the arrays that a node has kept locally.',
    ),
  },
  StatisticsOmitted: {
    conditions: { StatisticsComplete: 'Warning' },
    advice: warning(
      'The statistics leave out part of the data.',
      'Use fewer or wider bins in spec.task.statistics. To change spec.task, create another FederatedRound.',
    ),
    note: 'For example, nodes suppressed more than 5 % of the values to hide small counts, the bins are too narrow for float32, or the results of some zones did not fit into the status.',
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
      'To run with the fields that the message names, delete the FederatedRound and apply it again, or apply it under another name. Otherwise, undo the edit. If the API server rejects that, follow the upgrade step for EditIgnored in the changelog.',
      EDIT_CAMPAIGN,
    ),
  },
  EditForRetraining: {
    conditions: { SpecApplied: 'Normal' },
    message: (fields: readonly string[]) =>
      `${fields.join(', ')} changed after the campaign had ended, which affects only later retrainings`,
    advice: info(
      'The campaign was edited after it had ended. It does not run again, but EdgeModel {model} copies it for each retraining.',
      'No action is needed: the next retraining uses the edit.',
    ),
  },
  PodsOutdated: {
    brief: 'pods lack the last edit; delete them',
    conditions: { SpecApplied: 'Warning' },
    message: (pods: readonly string[]) =>
      `an edit of the pods' settings, such as spec.template, has not reached ${formatList(pods, 3)}`,
    advice: warning(
      'Some pods still have the old settings, because an edit of the campaign applies only to pods that are created after it.',
      'Delete the pods that the message names. To let the open round finish first, suspend the campaign until its pods are gone.',
      LIST_PODS,
    ),
  },
  CompilerWarning: {
    conditions: { CompiledCleanly: 'Warning' },
    advice: warning(
      'The hub compiled the model with warnings. The model trains, but perhaps not as intended.',
      'Check the parameters or operators that the message names.',
      'tributary model inspect MODEL_FILE',
    ),
  },
} satisfies Rows
