// Changes of the schemas that are made on purpose. Empty the list when a release is recorded.

export interface SchemaException {
  /** Matches messages of `findBreakingChanges`. */
  readonly change: RegExp
  /** An excerpt of the entry in the changelog's unreleased section that announces the change. */
  readonly changelog: string
}

export const SCHEMA_EXCEPTIONS: readonly SchemaException[] = [
  {
    change: /\.(nodeSelector|resources|selection): x-kubernetes-map-type was undefined and is "atomic"$/,
    changelog:
      'Server-side apply replaces `nodeSelector`, `resources` and `participants.selection` as a whole',
  },
  {
    change:
      /\.spec\.(completion\.minUpdates|evaluation\.split|training\.(epochs|batchSize|optimizer\.learningRate)): the default was/,
    changelog: 'A new campaign gets defaults that suit its model and data',
  },
  {
    change: /the rule .*has\(self\.training\.optimizer\.learningRate\)/,
    changelog: 'With a container trainer, a schedule or `QFedAvg` needs `training.optimizer.learningRate`',
  },
]
