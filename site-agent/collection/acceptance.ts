// What the owner has accepted of a model that commands actuators. The record is outside the agent's directory, so
// nothing that the center does to the model removes it.
import { join } from 'node:path'
import * as z from 'zod'
import { digestValue } from '#federation/sites/documents.ts'
import { ModelFacts } from '#federation/sites/model-facts.ts'
import { digestHex } from '#util/digest.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'
import { readDecision } from '../review/decisions.ts'
import type { Question, SitePaths } from '../state.ts'
import { askAboutShape, askAboutVersion, describeObjection } from './questions.ts'
import { type CommandRule, type ModelShape, type ServedVersions, findObjection } from './rules.ts'

const AcceptanceRecord = z.object({
  formatVersion,
  model: z.string(),
  /** Counts the acceptances. It is part of each ID, so that an old decision cannot cover a return to the old state. */
  serial: z.int(),
  /** The first facts that the center has sent, or those that the owner has accepted since. */
  facts: ModelFacts,
  /** The decision about these facts, unless they are the first. */
  factsId: z.string().optional(),
  /** In the order of CommandRule.digests, each with its decision. */
  versions: z.array(z.object({ digest: z.string(), id: z.string() })).max(2),
})
type AcceptanceRecord = z.infer<typeof AcceptanceRecord>

export interface ModelSituation {
  /** The qualified name. */
  readonly model: string
  /** Absent if the orders do not have the model. */
  readonly offered: ModelFacts | undefined
  readonly served: ServedVersions[string] | undefined
  readonly needsAcceptance: boolean
}

export interface ModelVerdict {
  /** For the collector. They outlast an unassignment. */
  readonly facts?: ModelFacts
  readonly rule: CommandRule
  readonly question?: Question | undefined
  /** Completes the sentence "model NAME …". */
  readonly state: string
}

const toShape = ({ columns, window, classes, output }: ModelFacts): ModelShape => ({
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
  // A qualified name may be too long for a file.
  const file = join(paths.acceptances, `${digestHex(digestValue(model))}.json`)
  const stored = await readRecord(file, AcceptanceRecord)
  const first = stored ?? (offered && { formatVersion: 1, model, serial: 0, facts: offered, versions: [] })
  if (!first) return undefined
  const decide = async (id: string | undefined) =>
    id ? (await readDecision(paths, id))?.isApproved : undefined
  const record = await applyDecisions(first, situation, decide)
  if (digestValue(record) !== digestValue(stored)) await writeRecord(file, record)
  return await toVerdict(record, situation, decide)
}

type Decide = (id: string | undefined) => Promise<boolean | undefined>

const toId = (model: string, { serial }: AcceptanceRecord, subject: ModelShape | string): string =>
  digestHex(digestValue(['acceptance', model, serial, subject])).slice(0, 32)

async function applyDecisions(
  record: AcceptanceRecord,
  { model, offered = record.facts, served: { active, waiting } = {} }: ModelSituation,
  decide: Decide,
): Promise<AcceptanceRecord> {
  const serial = record.serial + 1
  if (!isSameShape(offered, record.facts)) {
    const factsId = toId(model, record, toShape(offered))
    return (await decide(factsId)) ? { ...record, serial, facts: offered, factsId } : record
  }
  const ofActive = record.versions.filter(({ digest }) => digest === active?.digest)
  for (const { digest } of [waiting, active].filter((each) => each !== undefined)) {
    const id = toId(model, record, digest)
    if (!(await decide(id))) continue
    const versions = [{ digest, id }, ...ofActive.filter((each) => each.digest !== digest)]
    return { ...record, serial, facts: offered, versions }
  }
  const hasSwitched = active !== undefined && record.versions[0]?.digest === active.digest
  return { ...record, facts: offered, versions: hasSwitched ? ofActive : record.versions }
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
  const digests = needsAcceptance ? accepted : undefined
  const withdrawnId = (await decide(record.factsId)) === false ? record.factsId : undefined
  const changeId = isSameShape(offered, facts) ? withdrawnId : toId(model, record, toShape(offered))
  const { asked, ...verdict } =
    changeId === undefined
      ? judgeVersions(record, situation, { shape: toShape(facts), digests })
      : {
          rule: { digests },
          state: CHANGED,
          asked: { id: changeId, review: askAboutShape(model, facts, offered) },
        }
  return { facts, ...verdict, question: asked && { ...asked, isDenied: (await decide(asked.id)) === false } }
}

const CHANGED =
  'has columns, a window or classes that you have not accepted, so its actuators get only the fail-safe'

function judgeVersions(
  record: AcceptanceRecord,
  { model, offered, served = {} }: ModelSituation,
  rule: CommandRule,
): Pick<ModelVerdict, 'rule' | 'state'> & { asked?: Omit<Question, 'isDenied'> } {
  const { active, waiting } = served
  const objection = active && findObjection(rule, active)
  const state = describeObjection(objection, served, offered !== undefined)
  const next = waiting ?? (objection === 'NotAccepted' ? active : undefined)
  if (!rule.digests || !next || next.digest === rule.digests[0]) return { rule, state }
  const review = askAboutVersion(model, next, objection ? undefined : active)
  return { rule, state, asked: { id: toId(model, record, next.digest), review } }
}
