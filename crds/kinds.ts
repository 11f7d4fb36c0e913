// The custom kinds, with their schemas and the columns of `kubectl get`.
import type * as z from 'zod'
import { CampaignRecordSpec } from './campaign-record/campaign-record.ts'
import { type Rule, rule } from './common/rules.ts'
import { DeviceProfileSpec, DeviceProfileStatus } from './device-profile/device-profile.ts'
import { EdgeModelSpec, EdgeModelStatus } from './edge-model/edge-model.ts'
import {
  FederatedRoundSpec,
  FederatedRoundStatus,
  IMMUTABLE_ROUND_FIELDS,
} from './federated-round/federated-round.ts'
import {
  Account,
  PrivacyBudgetSpec,
  PrivacyBudgetStatus,
  accountRules,
} from './privacy-budget/privacy-budget.ts'
import { SiteSpec, SiteStatus } from './site/site.ts'
import type { FormerDefaults } from './common/immutable.ts'
import { FORMER_DEFAULTS } from './federated-round/old-defaults.ts'

export interface PrinterColumn {
  name: string
  type: 'string' | 'integer' | 'number' | 'date'
  jsonPath: string
  description: string
  priority?: number
}

export interface Kind {
  kind: string
  plural: string
  shortNames: string[]
  scope?: 'Cluster'
  description: string
  spec: z.ZodType
  /** Absent for a kind that only stores data. */
  status?: z.ZodType
  /** A top-level field that the operator writes and that, unlike a status, survives a restore. */
  account?: z.ZodType
  columns: PrinterColumn[]
  /** These rules apply to the whole object, so they can check its name. */
  rules?: Rule[]
  /** Paths in the spec. */
  immutable?: readonly string[]
  formerDefaults?: FormerDefaults
}

const age: PrinterColumn = {
  name: 'Age',
  type: 'date',
  jsonPath: '.metadata.creationTimestamp',
  description: 'Time since creation.',
}

function column(name: string, jsonPath: string, description: string, priority = 0): PrinterColumn {
  return { name, type: 'string', jsonPath, description, ...(priority > 0 ? { priority } : {}) }
}

/** These come after the older columns, so that scripts find those in their places. */
export const METRIC_NAME_COLUMN = 'Metric-Name'
export const COVERAGE_COLUMN = 'Coverage'
const metricName = (parent: string): PrinterColumn =>
  column(METRIC_NAME_COLUMN, `${parent}.metricName`, 'Name of the metric in the METRIC column.')
const coverage = (parent: string): PrinterColumn =>
  column(
    COVERAGE_COLUMN,
    `${parent}.metricCoverage`,
    'Eligible nodes that METRIC covers, unless it covers all.',
  )
/** This column comes last, even with `-o wide`, because its text contains spaces. */
export const ATTENTION_COLUMN = 'Attention'
const attention = column(
  ATTENTION_COLUMN,
  '.status.attention',
  'The most important problem, if there is one.',
)

function countColumn(...described: Parameters<typeof column>): PrinterColumn {
  return { ...column(...described), type: 'integer' }
}

export const KINDS: Kind[] = [
  {
    kind: 'FederatedRound',
    plural: 'federatedrounds',
    shortNames: ['fr'],
    description:
      'A federated learning campaign: in each round, nodes train an EdgeModel on their local data and the hub merges their updates.',
    rules: [
      rule(
        'size(self.metadata.name) <= 63',
        'metadata.name must have at most 63 characters: training pods are named after it',
        {
          value: 'self.metadata.name',
        },
      ),
    ],
    spec: FederatedRoundSpec,
    immutable: IMMUTABLE_ROUND_FIELDS,
    formerDefaults: FORMER_DEFAULTS,
    status: FederatedRoundStatus,
    columns: [
      column('Phase', '.status.phase', 'Current phase of the campaign.'),
      column('Round', '.status.roundProgress', 'Current and total rounds.'),
      column('Updates', '.status.updatesProgress', 'Received and expected updates in this round.'),
      column('Metric', '.status.metric', 'Metric of the last finished round.'),
      column('Model', '.status.modelVersion', 'Last published version.'),
      age,
      metricName('.status'),
      column(
        'Zones',
        '.status.zonesProgress',
        'Zones whose edge controller accepts updates, out of those with work.',
        1,
      ),
      column(
        'Reason',
        '.status.conditions[?(@.type=="Progressing")].reason',
        'Reason of the Progressing condition.',
        1,
      ),
      coverage('.status'),
      attention,
    ],
  },
  {
    kind: 'EdgeModel',
    plural: 'edgemodels',
    shortNames: ['em'],
    description: 'A named model with a history of immutable, signed versions, and the nodes that serve it.',
    spec: EdgeModelSpec,
    immutable: ['inputs', 'outputs'],
    status: EdgeModelStatus,
    columns: [
      column('Version', '.status.latestVersion', 'Version that the nodes should serve.'),
      column('Phase', '.status.phase', 'Current phase of the model.'),
      column('Updated', '.status.updated', 'Serving nodes that have loaded this version, out of all.'),
      column('Metric', '.status.metric', 'Metric of this version.'),
      age,
      metricName('.status'),
      column('Step', '.status.rollout.step', 'Current and total rollout steps.', 1),
      column('Reason', '.status.conditions[?(@.type=="Ready")].reason', 'Reason of the Ready condition.', 1),
      coverage('.status'),
      attention,
    ],
  },
  {
    kind: 'DeviceProfile',
    plural: 'deviceprofiles',
    shortNames: ['devprof'],
    description: 'A class of edge nodes and the location of their training data.',
    rules: [
      rule(
        '!has(self.spec.sensors) || size(self.metadata.name) <= 63',
        'metadata.name must have at most 63 characters when sensors is set: directories on the nodes are named after it',
        { value: 'self.metadata.name' },
      ),
      rule(
        '!has(self.spec.microcontrollers) || size(self.metadata.name) <= 63',
        'metadata.name must have at most 63 characters when microcontrollers is set: directories on the nodes are named after it',
        { value: 'self.metadata.name' },
      ),
    ],
    spec: DeviceProfileSpec,
    status: DeviceProfileStatus,
    columns: [
      { name: 'Nodes', type: 'integer', jsonPath: '.status.matchedNodes', description: 'Matching nodes.' },
      {
        name: 'Ready',
        type: 'integer',
        jsonPath: '.status.readyNodes',
        description: 'Matching nodes that are Ready.',
      },
      {
        name: 'Devices',
        type: 'integer',
        jsonPath: '.status.devices',
        description: 'Devices that recently sent readings.',
      },
      age,
      attention,
    ],
  },
  {
    kind: 'CampaignRecord',
    plural: 'campaignrecords',
    shortNames: ['crec'],
    description:
      'The history of one campaign: its spec, rounds and outcome. The operator writes it, and it outlives the FederatedRound.',
    spec: CampaignRecordSpec,
    columns: [
      column('Campaign', '.spec.campaign.name', 'Name of the FederatedRound.'),
      column('Outcome', '.spec.outcome', 'How the campaign ended, or Running.'),
      countColumn('Rounds', '.spec.roundCounts.finished', 'Finished rounds.'),
      countColumn('Kept', '.spec.roundCounts.kept', 'Rounds in the record.'),
      column(
        'Metric',
        '.spec.metric',
        'Metric of the last round, or of the best round if that was published.',
      ),
      column('Model', '.spec.campaign.model', 'Name of the EdgeModel.'),
      column('Version', '.spec.modelVersion', 'Last published version.'),
      { name: 'Started', type: 'date', jsonPath: '.spec.startedAt', description: 'Time since the start.' },
      metricName('.spec'),
      countColumn('Best', '.spec.best.round', 'The best round.', 1),
      countColumn(
        'Missing',
        '.spec.roundCounts.missing',
        'Rounds that were lost before they were recorded.',
        1,
      ),
      column('Reason', '.spec.reason', 'Why the campaign ended.', 1),
      coverage('.spec'),
    ],
  },
  {
    kind: 'PrivacyBudget',
    plural: 'privacybudgets',
    shortNames: ['pb'],
    description: 'Limits the privacy loss of a data set over all campaigns, past and present.',
    rules: accountRules,
    spec: PrivacyBudgetSpec,
    immutable: ['dataset', 'protects', 'groupBy'],
    account: Account,
    status: PrivacyBudgetStatus,
    columns: [
      column('Dataset', '.spec.dataset', 'Name of the data set.'),
      column('Protects', '.spec.protects', 'Nodes, Rows or Groups.'),
      column('Epsilon', '.status.epsilon', 'Privacy loss of all reserved and spent rounds.'),
      { ...column('Limit', '.spec.epsilon', 'Limit of the privacy loss.'), type: 'number' },
      { ...column('Delta', '.spec.delta', 'Probability that the bound fails.'), type: 'number' },
      countColumn('Campaigns', '.status.campaigns', 'Campaigns in the account.'),
      age,
      column('Spent', '.status.spentEpsilon', 'Privacy loss of the spent rounds alone.', 1),
      column('Reason', '.status.conditions[?(@.type=="Ready")].reason', 'Reason of the Ready condition.', 1),
      column('Group-By', '.spec.groupBy', 'Columns that identify a protected group.', 1),
    ],
  },
  {
    kind: 'Site',
    plural: 'sites',
    shortNames: ['tsite'],
    scope: 'Cluster',
    description: 'A machine outside the cluster that trains and serves under the policy of its owner.',
    rules: [
      rule(
        'size(self.metadata.name) <= 63',
        'metadata.name must have at most 63 characters: it is also a label',
        { value: 'self.metadata.name' },
      ),
    ],
    spec: SiteSpec,
    status: SiteStatus,
    columns: [
      column('Status', '.status.conditions[?(@.type=="Ready")].reason', 'Reason of the Ready condition.'),
      column('Version', '.status.version', 'Release of Tributary at the site.'),
      {
        ...column('Last-Contact', '.status.lastContactTime', 'Time since the site disconnected.'),
        type: 'date',
      },
      column('Problem', '.status.problems[0].reason', 'The first problem.'),
      age,
    ],
  },
]
