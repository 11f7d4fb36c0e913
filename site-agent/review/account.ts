// The site's own account of its privacy loss. A campaign's rounds are reserved before its process starts, and the unused
// ones are returned after it has stopped. Campaigns count even without a budget, so that a later one knows them.
// Each unit, such as the row or the patient, has its own total.
import * as z from 'zod'
import { compose, epsilonOf } from '#federation/privacy/accountant.ts'
import { Guarantee } from '#federation/privacy/settings.ts'
import { campaignCurve } from '#federation/privacy/mechanism.ts'
import { toMechanism } from '#federation/privacy/settings-from-spec.ts'
import { areSameColumns } from '#federation/privacy/unit.ts'
import { digestValue } from '#federation/sites/documents.ts'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { readRecord, writeRecord, listDirectory } from '#util/files/records.ts'
import { memoize } from '#util/memoize.ts'
import { getErrorMessage } from '#util/errors.ts'
import { type DatasetPolicy, getProtectedColumns } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import { getUnit } from './own-settings.ts'
import type { Proposal } from './proposal.ts'
import { EPSILON_TOLERANCE, roundEpsilon } from './rules.ts'
import type { SitePaths } from '../state.ts'
import { AnsweredRounds } from '../work/rounds.ts'

const Entry = z.object({
  uid: z.string(),
  dataset: z.string(),
  /** Digest of the settings that decide which rows are held out. */
  data: z.string(),
  guarantee: Guarantee,
  /** See `getUnit`. Absent for rows. */
  unit: z.array(z.string()).readonly().optional(),
  rounds: z.int().min(0),
  isSettled: z.boolean(),
})
type Entry = z.infer<typeof Entry>
/** Version 2 has sampling rates and units. It is written only if an entry needs it, so that a site can go back. */
const NEWEST_FORMAT = 2
const formatVersion = z
  .int()
  .min(1)
  .max(NEWEST_FORMAT, { error: ({ input }) => describeNewerFormat(Number(input), NEWEST_FORMAT) })
  .optional()
const AccountRecord = z.object({ formatVersion, entries: z.array(Entry) })

const getCurve = memoize(({ guarantee, rounds }: Entry) => campaignCurve(toMechanism(guarantee), rounds))
const toEntry = memoize(
  ({ plan: { uid }, dataset, data, rows, rounds, unit = [] }: Proposal): Entry | undefined =>
    rows && {
      uid,
      dataset,
      data: digestValue(data),
      guarantee: rows,
      ...(unit.length > 0 && { unit }),
      rounds,
      isSettled: false,
    },
)

/** A group's columns in the center's manifests and in the file. A row has none. */
interface Unit {
  readonly names?: readonly string[] | undefined
  readonly columns?: readonly string[] | undefined
}

const getEntryUnit = ({ guarantee, unit }: Entry): Unit => ({
  names: guarantee.type === 'Rows' ? guarantee.groupBy : undefined,
  columns: unit,
})

/** Either side can rename a column, and that must not start a new total for the same patients. */
const isSpentOn = (entry: Entry, { names, columns }: Unit): boolean =>
  areSameColumns(getEntryUnit(entry).names, names) || areSameColumns(entry.unit, columns)

const describeUnit = ({ names }: Unit): string => `each ${names?.join(' and ') ?? 'row'}`

/** Without a campaign or a limit that names a unit, the last one that was used matters most. */
function chooseUnit(policy: DatasetPolicy, entries: readonly Entry[], added?: Entry): Unit {
  const names = getProtectedColumns(policy)
  const shown = added ?? ((names ?? policy.budget) ? undefined : entries.at(-1))
  return shown ? getEntryUnit(shown) : { names, columns: getUnit(policy, names) }
}

export class SiteAccount {
  readonly #paths: SitePaths
  #entries: readonly Entry[] = []

  #damage: string | undefined

  /** A lost account admits no Rows campaign, because an empty one would grant the budget again. */
  static async open(paths: SitePaths): Promise<SiteAccount> {
    const account = new SiteAccount(paths)
    try {
      const stored = await readRecord(paths.account, AccountRecord)
      if (stored) account.#entries = stored.entries
      else if ((await listDirectory(paths.rounds)).length === 0) await account.#save([])
      else throw new Error(`${paths.account} is missing`)
    } catch (error) {
      account.#damage = `${getErrorMessage(error)}; restore it and restart. To forget what was spent, delete it and ${paths.rounds}`
    }
    return account
  }

  private constructor(paths: SitePaths) {
    this.#paths = paths
  }

  /** The loss of all reserved and spent rounds, and of those of `added`. */
  getEpsilon(
    dataset: string,
    delta: number,
    added?: Proposal,
    unit: Unit = { names: added?.rows?.groupBy, columns: added?.unit },
  ): number {
    const entries = (added ? this.#with(added) : this.#entries).filter(
      (entry) => entry.dataset === dataset && isSpentOn(entry, unit),
    )
    if (this.#damage) return Infinity
    return entries.length === 0 ? 0 : epsilonOf(compose(entries.map(getCurve)), delta)
  }

  /** States the data set's total, and what the campaign `added` would make of it. */
  describe(name: string, policy: DatasetPolicy, added?: Proposal): string {
    const { budget } = policy
    if (this.#damage) return 'what it has spent is unknown, because the account is damaged'
    const entries = this.#entries.filter(({ dataset }) => dataset === name)
    const asked = added && toEntry(added)
    const deltas = [...entries, asked].flatMap((entry) => entry?.guarantee.delta ?? [])
    const delta = budget?.delta ?? deltas.reduce((largest, each) => Math.max(largest, each), 0)
    const unit = chooseUnit(policy, entries, asked)
    const getTotal = (proposal?: Proposal, of = unit): number =>
      roundEpsilon(this.getEpsilon(name, delta, proposal, of))
    const others = entries.filter((entry) => !isSpentOn(entry, unit)).map(getEntryUnit)
    const further = others.map(
      (other) =>
        `; the same data has also spent epsilon ${getTotal(undefined, other)} for ${describeUnit(other)}, which is another unit and cannot be added`,
    )
    return [
      `epsilon ${getTotal()}${budget ? ` of ${budget.epsilon}` : ''} is spent or reserved by campaigns with Rows`,
      (unit.names ?? others.length > 0) ? ` for ${describeUnit(unit)}` : '',
      asked ? `, and ${getTotal(added)} with this one` : '',
      delta > 0 ? `, at delta ${delta}` : '',
      ...new Set(further),
      '; other campaigns are not counted',
    ].join('')
  }

  check(proposal: Proposal, { budget }: DatasetPolicy): void {
    if (!budget) return
    const epsilon = this.getEpsilon(proposal.dataset, budget.delta, proposal)
    if (epsilon <= budget.epsilon + EPSILON_TOLERANCE) return
    throw new Refusal(
      `the campaign would take data set ${proposal.dataset} to epsilon ${roundEpsilon(epsilon)}, but the site's budget is ${budget.epsilon}`,
    )
  }

  async reserve(proposal: Proposal): Promise<void> {
    await this.#save(this.#with(proposal))
  }

  /** @param active the campaigns that have a process or may get one */
  async settle(active: ReadonlySet<string>): Promise<void> {
    if (this.#damage) throw new Error(this.#damage)
    for (const entry of this.#entries.filter(({ uid, isSettled }) => !isSettled && !active.has(uid))) {
      const rounds = await new AnsweredRounds(this.#paths, entry.uid).count()
      const settled = rounds > 0 ? [{ ...entry, rounds, isSettled: true }] : []
      await this.#save([...this.#entries.filter((other) => other !== entry), ...settled])
    }
  }

  #with(proposal: Proposal): readonly Entry[] {
    const wanted = toEntry(proposal)
    if (!wanted) return this.#entries
    if (this.#damage) throw new Refusal('the site cannot read the account of its privacy budget')
    const known = this.#entries.find(({ uid }) => uid === wanted.uid)
    if (!known) return [...this.#entries, wanted]
    if (digestValue(wanted) !== digestValue({ ...known, rounds: wanted.rounds, isSettled: false }))
      throw new Refusal(
        "the campaign's guarantee or data settings have changed since it started; create a new campaign",
      )
    if (!known.isSettled && known.rounds >= wanted.rounds) return this.#entries
    return [
      ...this.#entries.filter((other) => other !== known),
      { ...wanted, rounds: Math.max(known.rounds, wanted.rounds) },
    ]
  }

  async #save(entries: readonly Entry[]): Promise<void> {
    if (entries === this.#entries) return
    const isNew = entries.some(({ guarantee }) => guarantee.type === 'Rows' && guarantee.samplingRate)
    await writeRecord(this.#paths.account, { formatVersion: isNew ? NEWEST_FORMAT : 1, entries })
    this.#entries = entries
  }
}
