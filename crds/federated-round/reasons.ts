// The reasons of a FederatedRound's warnings, in the format defined in crds/reasons.ts.

export const CAMPAIGN_WARNING_REASONS = {
  NoEvaluations: {
    conditions: ['Evaluated'],
    meaning:
      'No node evaluated the last round, so it has no metrics. The message gives the cause, and the settings that cannot work.',
  },
  MetricMissing: {
    conditions: ['Evaluated'],
    meaning:
      'The last round lacks a metric of `evaluation.metrics` or `until`: it does not apply to the model, is undefined for the data, no node sent statistics, or a container trainer did not report a declared metric.',
  },
  NoAnomalyThreshold: {
    conditions: ['Evaluated'],
    meaning:
      'No node sent anomaly scores, usually because each has fewer held-out samples than `survey.minSamples`. The version serves scores but cannot classify.',
  },
  NoBetterThanBaseline: {
    conditions: ['BetterThanBaseline'],
    meaning:
      'The final model does not beat a trivial predictor. Check the labels and their scale; for rare classes, try `training.classWeights`.',
  },
  GlobalModelServed: {
    conditions: ['PersonalizationServed'],
    meaning:
      'The metrics describe personalized models that agents do not serve. See [personalization.md](../guides/personalization.md).',
  },
  GlobalModelEvaluated: {
    conditions: ['PersonalizationServed'],
    meaning: 'An `Evaluation` task measured the global model of a version that nodes serve personalized.',
  },
  GroupsDivided: {
    conditions: ['SplitRepresentative'],
    meaning:
      'Rows of one group (`groupBy`) are both trained on and held out, so the metrics may be too good for new groups. Use `evaluation.split: Groups`.',
  },
  SortedByLabel: {
    conditions: ['SplitRepresentative'],
    meaning:
      'The data is sorted by label, so the `Tail` split holds out other classes than it trains on. Use `evaluation.split: Stratified`.',
  },
  HeldOutChanged: {
    conditions: ['RoundsComparable'],
    meaning:
      'The rounds were evaluated on [different samples](../guides/campaigns.md#data-that-changes), so `BestRound` publishes the last round and `until.patience` is ignored.',
  },
  LocalStateLost: {
    conditions: ['LocalStateIntact'],
    meaning:
      "A node's [campaign directory](../guides/edge.md#campaign-directory) was deleted or damaged, so it trained without its local state: that of a container trainer, a strategy, a codec or personalization.",
  },
  SamePartition: {
    conditions: ['TrainerCompatible'],
    meaning:
      'A Flower app read its [partition](../guides/flower-nvflare.md#node-config), which is the same on every node.',
  },
  MissedFirstRound: {
    conditions: ['TrainerCompatible'],
    meaning:
      'An NVFlare script [started after round 0](../guides/flower-nvflare.md#setup-in-round-0), so it skipped any setup of that round.',
  },
  StatisticsOmitted: {
    conditions: ['StatisticsComplete'],
    meaning:
      'Nodes suppressed more than 5 % of all values or of a column, bins are too narrow for float32, or some zones did not fit into `status.statistics`.',
  },
  PodMemoryLow: {
    conditions: ['FitsMemory'],
    meaning:
      'Training may need more memory than `template.resources.limits.memory`. The message gives the estimate.',
  },
  AgentMemoryLow: {
    conditions: ['FitsMemory'],
    meaning:
      "The model's versions are too large for the chart's `agent.resources.limits.memory`. The message gives the limit that they need.",
  },
  CompilerWarning: {
    conditions: ['CompiledCleanly'],
    meaning: 'The model trains, but perhaps not as intended. The message names the parameters or operators.',
  },
} as const
