// Records which versions, inputs and outputs the owner has accepted for a model that drives actuators. The record is
// outside the agent's directory, so nothing that the center does to the model removes it.
import { join } from 'node:path'
import * as z from 'zod'
import { digestValue } from '#federation/sites/documents.ts'
import { ModelFacts } from '#federation/sites/model-facts.ts'
import { digestHex } from '#util/digest.ts'
import { getErrorMessage } from '#util/errors.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { listDirectory, readRecord, writeRecord } from '#util/files/records.ts'
import { readDecision } from '../review/decisions.ts'
import type { Question, SitePaths } from '../state.ts'
import { askAboutShape, askAboutVersion, describeVersions } from './questions.ts'
import { type CommandRule, type ModelShape, type ServedVersions, findObjection } from './rules.ts'

const AcceptanceRecord = z.object({
  formatVersion,
  model: z.string(),
  /** Counts the acceptances. Each decision ID includes it, so the center cannot reuse an approval to roll back. */
  serial: z.int(),
  /** The model's description from the center. A change to its inputs or outputs needs the owner's acceptance. */
  facts: ModelFacts,
  /** The ID of the decision that accepted `facts`. Absent for the first facts, which need no decision. */
  factsId: z.string().optional(),
  /** The accepted versions, latest acceptance first. `id` identifies the owner's decision. */
  versions: z.array(z.object({ digest: z.string(), id: z.string() })).max(2),
})
type AcceptanceRecord = z.infer<typeof AcceptanceRecord>

export interface ModelSituation {
  /** The model's qualified name: NAMESPACE.NAME. */
  readonly model: string
  /** The center's current description of the model. Absent if the center's orders do not list the model. */
  readonly offered: ModelFacts | undefined
  /** The center has sent its list of the site's models, and this model is not in it. */
  readonly isUnassigned?: boolean
  readonly served: ServedVersions[string] | undefined
  readonly needsAcceptance: boolean
}

export interface ModelVerdict {
  /** The accepted description of the model. The collector gets it even if the center withdraws the model. */
  readonly facts?: ModelFacts
  readonly rule: CommandRule
  readonly question?: Question | undefined
  /** Completes the sentence "model NAME …". */
  readonly state: string
  /** True if `state` reports a failure, such as a full disk, that no acceptance by the owner would fix. */
  readonly isStuck?: boolean
  /** The IDs of the owner's past decisions about this model that still apply. */
  readonly ids?: readonly string[]
}

const toShape = ({ takes, columns, window, classes, output }: ModelFacts): ModelShape => ({
  takes,
  columns,
  window,
  classes,
  output,
})

const isSameShape = (one: ModelFacts, other: ModelFacts): boolean =>
  digestValue(toShape(one)) === digestValue(toShape(other))

/** Applies the owner's new decisions. Returns undefined if the center has never described the model. */
export async function judgeModel(
  paths: SitePaths,
  situation: ModelSituation,
): Promise<ModelVerdict | undefined> {
  const { model, offered } = situation
  // The file is named by a hash, because the model's name may be too long for a file name.
  const file = join(paths.acceptances, `${digestHex(digestValue(model))}.json`)
  const stored = await readRecord(file, AcceptanceRecord)
  const first = stored ?? (offered && { formatVersion: 1, model, serial: 0, facts: offered, versions: [] })
  if (!first) return undefined
  const decide = async (id: string | undefined) =>
    id ? (await readDecision(paths, id))?.isApproved : undefined
  const record = await applyDecisions(first, situation, decide)
  try {
    if (digestValue(record) !== digestValue(stored)) await writeRecord(file, record)
  } catch (error) {
    if (!stored) throw error
    // Fall back on the stored record, so that a full disk does not stop the version that was accepted before.
    const verdict = await toVerdict(stored, situation, decide)
    return {
      ...verdict,
      state: `${verdict.state}; cannot update its record: ${getErrorMessage(error)}`,
      isStuck: true,
    }
  }
  return await toVerdict(record, situation, decide)
}

/**
 * Lists the accepted versions of all models. Includes models that no actuator uses now, because an actuator may have
 * been taken out of the profile only for maintenance. Skips damaged records, which `judgeModel` reports.
 */
export async function listAccepted(
  paths: SitePaths,
): Promise<{ model: string; digest: string; id: string }[]> {
  const accepted = []
  for (const file of await listDirectory(paths.acceptances).catch(() => [])) {
    const record = await readRecord(join(paths.acceptances, file), AcceptanceRecord).catch(() => undefined)
    const { model = '', versions = [] } = record ?? {}
    for (const version of versions)
      if ((await readDecision(paths, version.id).catch(() => undefined))?.isApproved)
        accepted.push({ model, ...version })
  }
  return accepted
}

type Decide = (id: string | undefined) => Promise<boolean | undefined>

const toId = (model: string, { serial }: AcceptanceRecord, subject: ModelShape | string): string =>
  digestHex(digestValue(['acceptance', model, serial, subject])).slice(0, 32)

async function applyDecisions(
  record: AcceptanceRecord,
  situation: ModelSituation,
  decide: Decide,
): Promise<AcceptanceRecord> {
  const { model, offered = record.facts, served: { active, waiting } = {} } = situation
  const serial = record.serial + 1
  if (!isSameShape(offered, record.facts)) {
    const factsId = toId(model, record, toShape(offered))
    return (await decide(factsId)) ? { ...record, serial, facts: offered, factsId } : record
  }
  const ofActive = record.versions.filter(({ digest }) => digest === active?.digest)
  for (const { digest } of [waiting, active].filter((each) => each !== undefined)) {
    const id = toId(model, record, digest)
    if (!(await decide(id))) continue
    const before = ofActive.filter((each) => each.digest !== digest)
    const facts = before.length > 0 ? record.facts : offered
    return { ...record, serial, facts, versions: [{ digest, id }, ...before] }
  }
  return followAgent(record, situation)
}

/**
 * Updates the stored `facts` once the agent serves the newly accepted version. An earlier update could apply the facts
 * of a trained version 2 to the untrained version 1, which could then drive actuators.
 */
function followAgent(
  record: AcceptanceRecord,
  { offered = record.facts, served: { active } = {}, needsAcceptance }: ModelSituation,
): AcceptanceRecord {
  const { versions } = record
  const ofActive = versions.filter(({ digest }) => digest === active?.digest)
  if (!needsAcceptance) return { ...record, facts: offered, versions: active ? ofActive : versions }
  const hasSwitched = versions.length > 1 && ofActive[0] === versions[0]
  return hasSwitched || versions.length === 0 ? { ...record, facts: offered, versions: ofActive } : record
}

async function toVerdict(
  record: AcceptanceRecord,
  situation: ModelSituation,
  decide: Decide,
): Promise<ModelVerdict> {
  const { model, offered = record.facts, needsAcceptance } = situation
  const { facts } = record
  const accepted: string[] = []
  for (const { digest, id } of record.versions) if (await decide(id)) accepted.push(digest)
  const limits = needsAcceptance
    ? { digests: accepted, held: record.versions.map(({ digest }) => digest) }
    : {}
  const withdrawnId = (await decide(record.factsId)) === false ? record.factsId : undefined
  const changeId = isSameShape(offered, facts) ? withdrawnId : toId(model, record, toShape(offered))
  const { asked, ...verdict } =
    changeId === undefined
      ? judgeVersions(record, situation, { shape: toShape(facts), ...limits })
      : {
          rule: limits,
          state: CHANGED,
          asked: { id: changeId, review: askAboutShape(model, facts, offered) },
        }
  const ids = [record.factsId ?? [], record.versions.map(({ id }) => id)].flat()
  return {
    facts,
    ids,
    ...verdict,
    question: asked && { ...asked, isDenied: (await decide(asked.id)) === false },
  }
}

const CHANGED =
  'has columns, a window or classes that you have not accepted, so its actuators get only the fail-safe'

function judgeVersions(
  record: AcceptanceRecord,
  { model, isUnassigned = false, served = {} }: ModelSituation,
  rule: CommandRule,
): Pick<ModelVerdict, 'rule' | 'state' | 'isStuck'> & { asked?: Omit<Question, 'isDenied'> } {
  const { active, waiting } = served
  const objection = active && findObjection(rule, active)
  const findId = (digest: string | undefined) => record.versions.find((each) => each.digest === digest)?.id
  const state = describeVersions(served, {
    objection,
    id: rule.digests && findId(active?.digest),
    isUnassigned,
  })
  const verdict = { rule, state, isStuck: objection === 'OtherShape' || objection === 'Personalized' }
  const next = waiting ?? (objection === 'NotAccepted' ? active : undefined)
  if (!rule.digests || !next || next.digest === rule.digests[0]) return verdict
  const review = askAboutVersion(model, next, objection ? undefined : active)
  // Reuse the ID of a withdrawn acceptance, so that the owner's new answer replaces the old one.
  return { ...verdict, asked: { id: findId(next.digest) ?? toId(model, record, next.digest), review } }
}
