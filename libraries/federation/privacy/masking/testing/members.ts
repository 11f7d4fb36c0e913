// Honest members and an operator, in memory, for tests and benchmarks.
import { createIssuer } from '../certificate.ts'
import type { Expectations, Scope } from '../group.ts'
import { fromText, generateSecret, getPublicKey } from '../keys.ts'
import { applyMasks } from '../masks.ts'
import { createKeys, getMemberMasks, type Membership, type Secrets } from '../member.ts'
import type { Group, HeldShare, Member, Share } from '../messages.ts'
import { type Encoding, Quantizer, sumSquares, TRAILER_WORDS } from '../quantize.ts'

export interface TestMember extends Member {
  readonly identitySecret: string
  readonly secrets: Secrets
}

export class TestOperator {
  readonly #secret = generateSecret()
  readonly key = getPublicKey('Ed25519', this.#secret)
  readonly #issue = createIssuer(this.#secret)

  certify(campaign: string, node: string, key: string): string {
    return this.#issue({ campaign, node, podUid: 'pod', key })
  }

  createMember(scope: Scope, node: string, identitySecret = generateSecret()): TestMember {
    const certificate = this.certify(scope.campaign, node, getPublicKey('Ed25519', identitySecret))
    return { node, certificate, identitySecret, ...createKeys(scope, node, identitySecret) }
  }

  expect(scope: Scope & Pick<Group, 'parameters'>, { node, keys }: Member): Expectations {
    return { ...scope, node, keys, minMembers: 3, operatorKey: this.key }
  }
}

export function formGroup(
  { campaign, round, parameters }: Omit<Group, 'members'>,
  members: readonly Member[],
): Group {
  const entries = members.map(({ node, certificate, keys }) => ({ node, certificate, keys }))
  return { campaign, round, parameters, members: entries.sort((a, b) => (a.node < b.node ? -1 : 1)) }
}

/** What the hub passes on to `recipient`, from the shares of each sender. */
export function routeShares(sent: ReadonlyMap<string, readonly Share[]>, recipient: string): Share[] {
  return [...sent].flatMap(([node, shares]) =>
    shares.filter((of) => of.node === recipient).map(({ share }) => ({ node, share })),
  )
}

export interface PlainUpdate {
  readonly values: Float32Array
  readonly samples: number
}

/** The words before masking, with the trailer. */
export function quantizeUpdate(
  { values, samples }: PlainUpdate,
  encoding: Encoding,
  secrets: Secrets,
): Int32Array {
  const length = values.length
  const norm = Math.sqrt(sumSquares(values))
  const quantizer = new Quantizer(encoding, {
    samples,
    length,
    norm,
    roundingKey: fromText(secrets.roundingSeed),
  })
  const words = new Int32Array(length + TRAILER_WORDS)
  words.set(quantizer.next(values))
  words.set(quantizer.getTrailer(), length)
  return words
}

export function maskUpdate(
  membership: Membership,
  held: readonly HeldShare[],
  update: PlainUpdate,
  encoding: Encoding,
): Int32Array {
  const words = quantizeUpdate(update, encoding, membership.secrets)
  applyMasks(words, 0, getMemberMasks(membership, held))
  return words
}
