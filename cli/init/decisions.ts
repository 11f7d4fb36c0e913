// The decisions that `init` makes: manifest settings, column roles and remarks to the user. One list of them yields
// both the manifests and the terminal output. If two decisions set the same field or column role, the later one wins.
import type * as z from 'zod'
import type { Dataset } from '#crds/device-profile/dataset.ts'
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'

export type DatasetFields = Omit<z.input<typeof Dataset>, 'name'>
export type SensorFields = NonNullable<z.input<typeof DeviceProfileSpec>['sensors']>[number]
export type ModelFields = Partial<Pick<z.input<typeof EdgeModelSpec>, 'source' | 'inputs' | 'outputs'>>
export type CampaignFields = Partial<z.input<typeof FederatedRoundSpec>>

/** The parts of the manifests that `init` proposes. */
export interface Parts {
  readonly dataset: DatasetFields
  /** The data set of `--events`. */
  readonly events?: DatasetFields & { readonly name: string }
  /** Set if the data set is collected live. */
  readonly sensor?: SensorFields
  /** Fields of the DeviceProfile that are written commented out, as an example. */
  readonly example?: { readonly actuators: readonly unknown[] }
  readonly model: ModelFields
  /** The renderer adds the references and the quorum. */
  readonly campaign: CampaignFields
}

type Path<Value> = Value extends readonly (infer Item)[]
  ? `${number}` | `${number}.${Path<Item>}`
  : Value extends object
    ? { [Key in keyof Value & string]: Key | `${Key}.${Path<Value[Key]>}` }[keyof Value & string]
    : never
type Child<Value, Key> = Value extends readonly (infer Item)[]
  ? Item
  : Key extends keyof Value
    ? Value[Key]
    : never
type ValueAt<Value, At> = At extends `${infer Key}.${infer Rest}`
  ? ValueAt<Child<Value, Key>, Rest>
  : Child<Value, At>

/** Such as `campaign.training.loss` or `model.inputs.0.columns.2`. */
export type FieldPath = Path<Parts>

export interface Setting {
  readonly kind: 'setting'
  readonly subject: FieldPath
  /** The field's new value. Set it to undefined to remove the field, or omit it to change only the field's comment. */
  readonly choice?: unknown
  /** The reason for the value, in full sentences. It is written as the field's comment in the manifest. */
  readonly evidence?: string | undefined
}

export type OpenQuestion = { readonly text: string } & (
  | { readonly flag: 'label' | 'task' | 'nodes' | 'group' }
  /** Asks for the role of the column that is the remark's subject. */
  | { readonly flag: 'role'; readonly answers: readonly ('category' | 'subject' | 'number')[] }
)

/** A message to the user, printed as "EVIDENCE, so CHOICE; FLAG". A warning means that the result is probably wrong. */
export interface Remark {
  readonly kind: 'note' | 'warning'
  /** What the remark is about: a column's name, or a short topic such as `device`. */
  readonly subject: string
  readonly evidence: string
  /** What follows from the evidence. */
  readonly choice?: string | undefined
  /** The flag that changes the choice, or what else the user can do. */
  readonly flag?: string | undefined
  /** If `init` runs on a terminal, it asks this question instead of printing the remark. */
  readonly question?: OpenQuestion | undefined
}

export interface Role {
  readonly kind: 'role'
  /** The column's name. */
  readonly subject: string
  readonly choice: 'number' | 'category' | 'time' | 'subject' | 'label' | 'left out'
  /** The reason for the role, in a few words. */
  readonly evidence: string
  readonly flag?: string | undefined
}

export type Decision = Setting | Role | Remark

export function set<At extends FieldPath>(
  subject: At,
  choice: ValueAt<Parts, At> | undefined,
  evidence?: string,
): Setting {
  return { kind: 'setting', subject, choice, evidence }
}

export const explain = (subject: FieldPath, evidence: string): Setting => ({
  kind: 'setting',
  subject,
  evidence,
})

/** Returns a setting for each defined value in `fields`. For example, `{ rounds: 5 }` sets `campaign.rounds`. */
export function setFields<Part extends keyof Parts>(
  part: Part,
  fields: Partial<NonNullable<Parts[Part]>>,
  evidence: { readonly [Field in keyof NonNullable<Parts[Part]>]?: string } = {},
): Setting[] {
  const reasons = new Map<string, string | undefined>(Object.entries(evidence))
  return Object.entries(fields)
    .filter(([, choice]) => choice !== undefined)
    .map(([field, choice]) => ({
      kind: 'setting',
      subject: `${part}.${field}` as FieldPath,
      choice,
      evidence: reasons.get(field),
    }))
}

type Details = Pick<Remark, 'choice' | 'flag' | 'question'>

export const note = (subject: string, evidence: string, details?: Details): Remark => ({
  kind: 'note',
  subject,
  evidence,
  ...details,
})

export const warn = (subject: string, evidence: string, details?: Details): Remark => ({
  ...note(subject, evidence, details),
  kind: 'warning',
})

export function formatRemarks(decisions: readonly Decision[], kind: Remark['kind']): string[] {
  const format = ({ evidence, choice, flag }: Remark): string =>
    `${evidence}${choice ? `, so ${choice}` : ''}${flag ? `; ${flag}` : ''}`
  return [...new Set(decisions.flatMap((decision) => (decision.kind === kind ? format(decision) : [])))]
}
