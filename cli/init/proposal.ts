// What `init` proposes for some data: a list of decisions, built by steps that each see the earlier decisions.
import type { Decision, FieldPath, Parts, Setting } from './decisions.ts'

export const TASKS = ['classification', 'regression', 'forecast', 'anomalies'] as const
export type Task = (typeof TASKS)[number]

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
  /** The largest group of rows, such as one patient's. Set only for trees, where a leaf could expose one group. */
  readonly largestGroup?: { readonly columns: readonly string[]; readonly rows: number } | undefined
  /** The rounded mean and deviation of a table's numeric inputs and label, by name. `fixScales` applies them. */
  readonly scales?: ReadonlyMap<string, FixedScale>
  /** Set if the nodes are sites of which there are only descriptions. Their owners have named the data set. */
  readonly siteDataset?: string
  readonly decisions: readonly Decision[]
}

/** A proposal with the manifest fields and comments that result from applying its decisions in order. */
export interface Draft extends Proposal, Parts {
  readonly comments: ReadonlyMap<FieldPath, string>
}

export type Step = (draft: Draft) => readonly Decision[]

export function extend(proposal: Proposal, ...steps: readonly Step[]): Proposal {
  return steps.reduce(
    (before, step) => ({ ...before, decisions: [...before.decisions, ...step(toDraft(before))] }),
    proposal,
  )
}

export function toDraft(proposal: Proposal): Draft {
  const parts: Parts = { dataset: {}, model: {}, campaign: {} }
  const comments = new Map<FieldPath, string>()
  for (const setting of proposal.decisions.filter((decision) => decision.kind === 'setting')) {
    const { subject, evidence } = setting
    // When a setting replaces a value, drop the comments on that value's nested fields, which are now stale.
    const isReplaced = 'choice' in setting && assign(parts, setting)
    const inside = isReplaced ? [...comments.keys()].filter((path) => path.startsWith(`${subject}.`)) : []
    for (const path of inside) comments.delete(path)
    if (isReplaced && setting.choice === undefined) comments.delete(subject)
    if (evidence !== undefined) comments.set(subject, evidence)
  }
  return { ...proposal, ...parts, comments }
}

/** Sets or removes the field at the setting's path. Returns whether the field existed before. */
function assign(parts: object, { subject, choice }: Setting): boolean {
  const path = subject.split('.')
  const key = path.pop() ?? ''
  const parent = path.reduce(
    (outer, name) => (outer[name] ??= {}) as Record<string, unknown>,
    parts as Record<string, unknown>,
  )
  const isReplaced = key in parent
  if (choice === undefined) Reflect.deleteProperty(parent, key)
  else parent[key] = structuredClone(choice)
  return isReplaced
}
