// The condition reasons of a FederatedRound that concern spec.privacy, in the format defined in crds/reasons.ts.

export const PRIVACY_REASONS = {
  PrivacyConflict: {
    conditions: ['ParticipantsAvailable', 'Failed'],
    meaning:
      '`privacy` cannot hold with this EdgeModel, data set or epsilon. The message has the [remedy](../guides/privacy.md#what-is-rejected).',
  },
  NoiseDrownsLearning: {
    conditions: ['NoiseTolerable'],
    meaning:
      'A round has too few updates for the noise of a `Nodes` guarantee. The message says how many it needs.',
  },
  GroupsChange: {
    conditions: ['UpdatesHidden'],
    meaning:
      '`participants.perRound` changes the groups of secure aggregation, so the hub can [solve their sums](../guides/secure-aggregation.md). Remove it, or add a `Rows` guarantee.',
  },
  RowsNotIndependent: {
    conditions: ['GuaranteeApplies'],
    meaning:
      'A setting lets one row decide about others, which a `Rows` guarantee [does not cover](../guides/privacy.md#input-that-rows-does-not-cover). The message has the remedy.',
  },
} as const
