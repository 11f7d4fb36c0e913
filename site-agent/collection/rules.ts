// The rules on which model versions may command (drive) the owner's actuators. The site sends them to its collector and
// to its agent, which enforces them and reports what it serves. Pure.
import { isDeepStrictEqual } from 'node:util'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import type { ModelFacts } from '#federation/sites/model-facts.ts'

/** The model's inputs and outputs. The owner's thresholds and payloads are valid only while these stay the same. */
export type ModelShape = Pick<ModelFacts, 'takes' | 'columns' | 'window' | 'classes' | 'output'>

export interface CommandRule {
  /** The shape that a version must have to command. Absent while no version may. */
  readonly shape?: ModelShape | undefined
  /**
   * The digests of the accepted versions, if the owner must accept each version. The agent may switch only to
   * `digests[0]`, the most recently accepted one. Until it has switched, `digests[1]` may still drive the actuators.
   */
  readonly digests?: readonly string[] | undefined
  /**
   * Digests of the versions that the center cannot replace once they are installed. A version stays here if the owner
   * withdraws its acceptance, so that the owner can accept it again.
   */
  readonly held?: readonly string[] | undefined
}

/** `commanding` and `stopped` identify models by their qualified names. */
export interface AgentRules {
  readonly commanding: Readonly<Record<string, CommandRule>>
  /** UIDs of the models that the center assigns. The agent keeps them even if the hub stops listing them. */
  readonly assigned: readonly string[]
  /** The models that are known to have no version that may command. Their actuators get the fail-safe at once. */
  readonly stopped?: readonly string[]
}

export type VersionSummary = Pick<
  ModelVersionManifest,
  'version' | 'created' | 'metrics' | 'participants'
> & {
  readonly digest: string
}

export interface ActiveVersion extends VersionSummary {
  /** The shape that the model file declares. A part that it does not declare is empty. */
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
 * Whether no version may drive the actuators. `active` may be missing only because the agent is restarting, so in that
 * case the rule alone decides.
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

/** Whether the agent must keep `installed` instead of switching to `next`. Without `next`: whether it is in `held`. */
export function isHeld(
  { digests = [], held = [] }: CommandRule,
  installed: string,
  next: string | undefined,
): boolean {
  return held.includes(installed) && (next === undefined || (next !== installed && next !== digests[0]))
}
