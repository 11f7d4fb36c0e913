// The groups of one round under secure aggregation. Every change is persisted before it is applied, and callers hold
// the campaign's lock. Layout in the round's directory:
//
//   groups/<id>/group.json                     members, keys and state; the lists of sharers and survivors
//   groups/<id>/members/<node>/shares.json     the shares that the node sealed for the others
//                             <hex>.update     its masked update, maybe partial
//                             update.json      the masked update is complete
//                             unmasking.json   the shares that the node revealed
//
// `members/` is deleted when the group ends. A group's sum is stored like a zone's, under the name `groups`.
import { join } from 'node:path'
import * as z from 'zod'
import { Group, Shares, type Member } from '#federation/privacy/masking/messages.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { listDirectory, readRecord, removeTree, writeRecord } from '#util/files/records.ts'
import { memoize } from '#util/memoize.ts'

const OPEN_STATES = ['Sharing', 'Sending', 'Unmasking'] as const
const FINAL_STATES = ['Summed', 'Dissolved', 'NotOpened', 'Rejected'] as const

const GroupRecord = z.object({
  formatVersion,
  /** Orders the groups of a round. */
  index: z.int(),
  group: Group,
  state: z.enum([...OPEN_STATES, ...FINAL_STATES]),
  changedMs: z.number(),
  /** The members whose shares were passed on. Set from Sending on. */
  sharers: z.array(z.string()).optional(),
  /** The members whose updates are summed. Set from Unmasking on, and never changed. */
  survivors: z.array(z.string()).optional(),
  /** By node, the time from the opening of the attempt until it had trained, if the plan tracks nodes. */
  seconds: z.record(z.string(), z.number()).optional(),
  /** Values of the summed updates that exceeded maxChange. */
  clampedValues: z.number().optional(),
  /** Why the group ended without a sum. */
  problem: z.string().optional(),
})
export type GroupRecord = z.infer<typeof GroupRecord>

const SharesRecord = z.object({ formatVersion, shares: Shares })
const RESPONSES = {
  shares: SharesRecord,
  update: z.object({ formatVersion, digest: z.string(), size: z.number() }),
  unmasking: SharesRecord,
}
type Step = keyof typeof RESPONSES
type Responses = { [S in Step]: Map<string, z.infer<(typeof RESPONSES)[S]>> }

/** Queried for every node on every change. */
const listNodes = memoize(({ state, survivors, sharers, group }: GroupRecord): readonly string[] =>
  state === 'Dissolved' ? [] : (survivors ?? sharers ?? group.members.map(({ node }) => node)),
)

export class StoredGroup {
  readonly id: string
  /** By step and node. Empty once the group has ended. */
  readonly responses: Responses = { shares: new Map(), update: new Map(), unmasking: new Map() }
  /** By node, when bytes of its masked update last arrived. Not persisted. */
  readonly receivedMs = new Map<string, number>()
  /** How many responses the last failed unmasking had. Not persisted. */
  triedResponses = 0
  readonly #directory: string
  #record: GroupRecord

  constructor(directory: string, id: string, record: GroupRecord) {
    this.id = id
    this.#directory = join(directory, id)
    this.#record = record
  }

  get record(): GroupRecord {
    return this.#record
  }

  get isOpen(): boolean {
    return OPEN_STATES.some((state) => state === this.#record.state)
  }

  /** The members that still belong to the group. The others may join another one. */
  get nodes(): readonly string[] {
    return listNodes(this.#record)
  }

  async save(changes: Partial<Omit<GroupRecord, 'group' | 'index'>>): Promise<void> {
    const record = { ...this.#record, ...changes }
    // A second sum over nearly the same members would reveal the difference.
    if (this.#record.survivors && (changes.survivors ?? record.state === 'Dissolved'))
      throw new Error(`group ${this.id} has begun unmasking, so its members are final`)
    await writeRecord(join(this.#directory, 'group.json'), record)
    this.#record = record
  }

  async addResponse<S extends Step>(
    step: S,
    node: string,
    response: z.infer<(typeof RESPONSES)[S]>,
  ): Promise<void> {
    await writeRecord(join(this.memberDirectory(node), `${step}.json`), response)
    this.responses[step].set(node, response)
  }

  async loadResponses(): Promise<void> {
    for (const { node } of this.#record.group.members) {
      await this.#loadResponse('shares', node, RESPONSES.shares)
      await this.#loadResponse('update', node, RESPONSES.update)
      await this.#loadResponse('unmasking', node, RESPONSES.unmasking)
    }
  }

  memberDirectory(node: string): string {
    return join(this.#directory, 'members', node)
  }

  /** Deletes all shares and masked updates. Idempotent. */
  async dropResponses(): Promise<void> {
    for (const responses of Object.values(this.responses)) responses.clear()
    await removeTree(join(this.#directory, 'members'))
  }

  async #loadResponse<S extends Step>(
    step: S,
    node: string,
    schema: z.ZodType<z.infer<(typeof RESPONSES)[S]>>,
  ): Promise<void> {
    const response = await readRecord(join(this.memberDirectory(node), `${step}.json`), schema)
    if (response) this.responses[step].set(node, response)
  }
}

/** A node that has trained and offers keys for its next group. */
export interface ReadyNode {
  readonly member: Member
  /** The offer ends with this stream, because the next pod may not have the keys. */
  readonly stream: unknown
  readonly sinceMs: number
}

export class RoundGroups {
  /** Not persisted: pods repeat their offers on every new stream. */
  readonly ready = new Map<string, ReadyNode>()
  /** By node, when it first offered keys. Not persisted. */
  readonly trainedMs = new Map<string, number>()
  readonly #directory: string
  /** Oldest first. */
  readonly #groups = new Map<string, StoredGroup>()
  readonly #byNode = new Map<string, StoredGroup[]>()

  constructor(roundDirectory: string) {
    this.#directory = join(roundDirectory, 'groups')
  }

  async load(): Promise<void> {
    const groups: StoredGroup[] = []
    for (const id of await listDirectory(this.#directory)) {
      const record = await readRecord(join(this.#directory, id, 'group.json'), GroupRecord)
      if (record) groups.push(new StoredGroup(this.#directory, id, record))
    }
    for (const group of groups.sort((a, b) => a.record.index - b.record.index)) {
      await (group.isOpen ? group.loadResponses() : group.dropResponses())
      this.#index(group)
    }
  }

  async add(id: string, record: Omit<GroupRecord, 'index'>): Promise<void> {
    const group = new StoredGroup(this.#directory, id, { ...record, index: this.#groups.size })
    await group.save({})
    this.#index(group)
  }

  /** Oldest first. */
  all(): StoredGroup[] {
    return [...this.#groups.values()]
  }

  get(id: string): StoredGroup | undefined {
    return this.#groups.get(id)
  }

  /** The group that the node belongs to now, which may have ended. */
  find(node: string): StoredGroup | undefined {
    const newest = this.#byNode.get(node)?.at(-1)
    return newest?.nodes.includes(node) ? newest : undefined
  }

  /** The groups that were dissolved or went on without the node, oldest first. */
  listLeft(node: string): readonly StoredGroup[] {
    const joined = this.#byNode.get(node) ?? []
    return this.find(node) ? joined.slice(0, -1) : joined
  }

  #index(group: StoredGroup): void {
    this.#groups.set(group.id, group)
    for (const { node } of group.record.group.members) {
      this.#byNode.set(node, [...(this.#byNode.get(node) ?? []), group])
      this.ready.delete(node)
    }
  }
}
