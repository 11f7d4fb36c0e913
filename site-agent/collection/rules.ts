// The rules on which model versions may command (drive) the owner's actuators. The site sends them to its collector and
// to its agent, which enforces them and reports what it serves. Pure.
import { isDeepStrictEqual } from 'node:util'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import type { ModelFacts } from '#federation/sites/model-facts.ts'

/** The model's inputs and outputs. The owner's thresholds and payloads are valid only while these stay the same. */
export type ModelShape = Pick<ModelFacts, 'takes' | 'columns' | 'window' | 'classes' | 'output'>

export interface CommandRule {
  /** The inputs and outputs that a version needs to drive actuators. If absent, no version may drive them. */
  readonly shape?: ModelShape | undefined
  /**
   * The digests of the accepted versions, if the owner must accept each version. The agent may switch only to
   * `digests[0]`, the most recently accepted one. Until it has switched, `digests[1]` may still drive the actuators.
   */
  readonly digests?: readonly string[] | undefined
  /**
   * Digests of the versions that the center cannot replace without the owner's consent. A version stays here after the
   * owner withdraws its acceptance, so that it is still installed if the owner accepts it again.
   */
  readonly held?: readonly string[] | undefined
}

/** `commanding` and `stopped` identify models by their qualified names. */
export interface AgentRules {
  readonly commanding: Readonly<Record<string, CommandRule>>
  /** UIDs of the models that the center assigns. The agent keeps them even if the hub stops listing them. */
  readonly assigned: readonly string[]
  /** The models that may not drive actuators now. Their actuators switch to the fail-safe state at once. */
  readonly stopped?: readonly string[]
}

export type VersionSummary = Pick<
  ModelVersionManifest,
  'version' | 'created' | 'metrics' | 'participants'
> & {
  readonly digest: string
}

export interface ActiveVersion extends VersionSummary {
  /** What the model file says about its inputs and outputs. `columns` or `classes` is empty if the file omits it. */
  readonly declared: Pick<ModelShape, 'columns' | 'classes'> & { readonly rows: number }
  readonly isPersonalized: boolean
}

export type ServedVersions = Readonly<
  Record<
    string,
    { readonly active?: ActiveVersion | undefined; readonly waiting?: VersionSummary | undefined }
  >
>

/**
 * Whether the model's actuators must switch to their fail-safe state. A missing `active` version is not enough for
 * that, because the agent may only be restarting.
 */
export const isStopped = (rule: CommandRule, active: ActiveVersion | undefined): boolean =>
  active ? findObjection(rule, active) !== undefined : !rule.shape || rule.digests?.length === 0

export type Objection = 'NoShape' | 'OtherShape' | 'NotAccepted' | 'Personalized'

export function findObjection({ shape, digests }: CommandRule, active: ActiveVersion): Objection | undefined {
  if (!shape) return 'NoShape'
  if (!fitsShape(active.declared, shape)) return 'OtherShape'
  if (digests && !digests.includes(active.digest)) return 'NotAccepted'
  return digests && active.isPersonalized ? 'Personalized' : undefined
}

/** Whether the model file matches the accepted shape. A changed file can arrive before the center describes it. */
function fitsShape({ columns, rows, classes }: ActiveVersion['declared'], shape: ModelShape): boolean {
  const fitsInput =
    columns.length === 0 ||
    (isDeepStrictEqual(columns.toSorted(), shape.columns.toSorted()) && rows === (shape.window?.rows ?? 1))
  return (
    fitsInput &&
    (classes.length === 0 || shape.classes.length === 0 || isDeepStrictEqual(classes, shape.classes))
  )
}

/** Whether the agent must refuse to replace `installed` with `next`, or to remove it if `next` is undefined. */
export function isHeld(
  { digests = [], held = [] }: CommandRule,
  installed: string,
  next: string | undefined,
): boolean {
  return held.includes(installed) && (next === undefined || (next !== installed && next !== digests[0]))
}
