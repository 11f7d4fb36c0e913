// Which versions may command the owner's actuators. The site sends these rules to its agent, which enforces them and
// reports what it serves, and to its collector. Pure.
import { isDeepStrictEqual } from 'node:util'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import type { ModelFacts } from '#federation/sites/model-facts.ts'

/** What gives a prediction its meaning. The owner's thresholds and payloads rely on it. */
export type ModelShape = Pick<ModelFacts, 'takes' | 'columns' | 'window' | 'classes' | 'output'>

export interface CommandRule {
  /** Absent while no version may command. */
  readonly shape?: ModelShape | undefined
  /**
   * Set if the owner must accept each version. The first is the one accepted last, and the only one that the agent may
   * switch to. A second one commands until that switch.
   */
  readonly digests?: readonly string[] | undefined
  /** The versions that the center cannot replace. A withdrawn one is among them, so that the owner can accept it again. */
  readonly held?: readonly string[] | undefined
}

/** Models have their qualified names. */
export interface AgentRules {
  readonly commanding: Readonly<Record<string, CommandRule>>
  /** The UIDs of the models that the orders assign. The hub alone cannot remove them, as it would at a revocation. */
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
  /** As the model file declares it. A part that it does not declare is empty. */
  readonly declared: Pick<ModelShape, 'columns' | 'classes'> & { readonly rows: number }
  readonly isPersonalized: boolean
}

export type ServedVersions = Readonly<
  Record<
    string,
    { readonly active?: ActiveVersion | undefined; readonly waiting?: VersionSummary | undefined }
  >
>

/** An agent that has not reported yet may be restarting, which must not stop the machines. */
export const isStopped = (rule: CommandRule, active: ActiveVersion | undefined): boolean =>
  active ? findObjection(rule, active) !== undefined : !rule.shape || rule.digests?.length === 0

export type Objection = 'NoShape' | 'OtherShape' | 'NotAccepted' | 'Personalized'

export function findObjection({ shape, digests }: CommandRule, active: ActiveVersion): Objection | undefined {
  if (!shape) return 'NoShape'
  if (!fitsShape(active.declared, shape)) return 'OtherShape'
  if (digests && !digests.includes(active.digest)) return 'NotAccepted'
  return digests && active.isPersonalized ? 'Personalized' : undefined
}

/** The orders and the model file arrive separately, so either can be the first to show a change. */
function fitsShape({ columns, rows, classes }: ActiveVersion['declared'], shape: ModelShape): boolean {
  const fitsInput =
    columns.length === 0 ||
    (isDeepStrictEqual(columns.toSorted(), shape.columns.toSorted()) && rows === (shape.window?.rows ?? 1))
  return (
    fitsInput &&
    (classes.length === 0 || shape.classes.length === 0 || isDeepStrictEqual(classes, shape.classes))
  )
}

/** Whether the accepted version stays in place of `next`, or in place of any other if that is undefined. */
export function isHeld(
  { digests = [], held = [] }: CommandRule,
  installed: string,
  next: string | undefined,
): boolean {
  return held.includes(installed) && (next === undefined || (next !== installed && next !== digests[0]))
}
