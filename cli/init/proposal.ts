// What `init` proposes for some data: parts of the three manifests, with the reason for each guess.
import type * as z from 'zod'
import type { Dataset } from '#crds/device-profile/dataset.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'

export const TASKS = ['classification', 'regression', 'forecast', 'anomalies'] as const
export type Task = (typeof TASKS)[number]

export type DatasetFields = Omit<z.input<typeof Dataset>, 'name'>
export type SensorFields = NonNullable<z.input<typeof DeviceProfileSpec>['sensors']>[number]
export type ModelFields = Pick<z.input<typeof EdgeModelSpec>, 'inputs' | 'outputs'>
export type CampaignFields = Partial<z.input<typeof FederatedRoundSpec>>

export interface Commented<Fields> {
  readonly fields: Fields
  /** One short sentence for each guess, by the path of its field, such as `training.loss` or `inputs.0.columns.2`. */
  readonly comments: Readonly<Record<string, string>>
}

export interface FixedScale {
  readonly center: number
  readonly width: number
}

export interface Proposal {
  readonly task: Task
  /** The name of the layout of images or recordings. */
  readonly layout?: string
  /** The number of samples of each node, by its name. It is an estimate until the nodes' readers have counted them. */
  readonly rows: ReadonlyMap<string, number>
  /** The number of groups of each node, if a table has `groupBy`. In a large table, only the first rows count. */
  readonly groups?: ReadonlyMap<string, number> | undefined
  /** The subject with the most rows among those that were read. It is set only for trees. */
  readonly largestGroup?: { readonly columns: readonly string[]; readonly rows: number } | undefined
  /** The rounded mean and deviation of a table's numeric inputs and label, by name. `withFixedScales` applies them. */
  readonly scales?: ReadonlyMap<string, FixedScale>
  /** Set if the nodes are sites of which there are only descriptions. Their owners have named the data set. */
  readonly siteDataset?: string
  readonly dataset: Commented<DatasetFields>
  /** The data set of `--events`. */
  readonly events?: Commented<DatasetFields & { readonly name: string }>
  /** Set if the data set is collected live. `rows` is then an assumption. */
  readonly sensor?: Commented<SensorFields>
  /** Fields of the DeviceProfile that are written as a comment, below the comment with the key ''. */
  readonly example?: Commented<object>
  readonly model: Commented<ModelFields>
  /** The renderer adds the references and the quorum. */
  readonly campaign: Commented<CampaignFields>
  /** What the user should know, such as the columns that were dropped. */
  readonly notes: readonly string[]
  /** What probably makes the result wrong, such as a column that gives the label away. */
  readonly warnings: readonly string[]
  /** What a user on a terminal is asked, although the proposal has made a guess. */
  readonly doubt?: { readonly question: string; readonly flag: 'group' } | undefined
}

/** Adds settings to a campaign. The fields of `training` are merged, and all others are replaced. */
export function extendCampaign(proposal: Proposal, added: Commented<CampaignFields>): Proposal {
  const { fields, comments } = proposal.campaign
  const training = { ...fields.training, ...added.fields.training }
  const campaign = {
    fields: { ...fields, ...added.fields, training },
    comments: { ...comments, ...added.comments },
  }
  return { ...proposal, campaign }
}
