// Damages valid inputs at random. Small changes to a valid input get past the first checks, which random bytes do not.
import { Random } from '#training/random.ts'

const NUMBERS = [
  0,
  -0,
  1,
  2,
  -1,
  0.5,
  255,
  65_536,
  1e9,
  1e9 + 1,
  2 ** 31,
  2 ** 32 - 1,
  2 ** 53 - 1,
  2 ** 63,
  5e-324,
  1e-300,
  3e38,
  1e80,
  -1e80,
  1e100,
  Number.MAX_VALUE,
  Infinity,
  -Infinity,
  NaN,
]
const STRINGS = [
  '',
  ' ',
  'a',
  'b',
  'c',
  'loss',
  'accuracy',
  '__proto__',
  'constructor',
  'toString',
  '../../x',
  'a/b',
  '\0',
  '\u001b[2J',
  '\ud800',
  'é'.repeat(300),
  'X'.repeat(5000),
  `sha256:${'0'.repeat(64)}`,
  'A'.repeat(43),
  '0',
  '-1',
  '1e3',
  '0x10',
  '1.5',
  'NaN',
  'Infinity',
  '1e999',
  '9'.repeat(16),
  '1, 1',
]
/** As float32: NaN, both infinities and the largest finite value. Then the edges of integers and varints. */
const WORDS = [0x7fc00000, 0x7f800000, 0xff800000, 0x7f7fffff, 0, 0xffffffff, 0x80000000, 0x80808080]

export interface MessageType<Message> {
  encode(message: Message): { finish(): Uint8Array }
  decode(bytes: Uint8Array): Message
}

type Container = Record<string, unknown>

export class Mutator {
  readonly #random: Random

  constructor(seed: number, stream: number) {
    this.#random = new Random(seed, stream)
  }

  below(bound: number): number {
    return this.#random.below(bound)
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)] as Item
  }

  /** Changes, removes, repeats or renames one to three fields at any depth. Fields keep their types. */
  value<Value extends object>(valid: Value): Value {
    const copy = structuredClone(valid)
    for (let left = 1 + this.below(3); left > 0; left--) {
      const places = listPlaces(copy as Container)
      if (places.length > 0) this.#change(...this.pick(places))
    }
    return copy
  }

  bytes(valid: Uint8Array): Uint8Array {
    let bytes: Buffer = Buffer.from(valid)
    for (let left = 1 + this.below(3); left > 0; left--) bytes = this.#damage(bytes)
    return bytes
  }

  /** The bytes of a damaged message, which may not decode. */
  encoded<Message extends object>(type: MessageType<Message>, valid: Message): Uint8Array {
    if (this.below(8) === 0) return this.bytes(type.encode(valid).finish())
    return retry(() => type.encode(this.value(valid)).finish())
  }

  /** A damaged message as its receiver sees it. */
  message<Message extends object>(type: MessageType<Message>, valid: Message): Message {
    return retry(() => type.decode(this.encoded(type, valid)))
  }

  #change(parent: Container, key: string): void {
    const value = parent[key]
    if (this.below(6) === 0) this.#restructure(parent, key)
    else if (typeof value === 'number')
      parent[key] = this.pick([this.pick(NUMBERS), value + this.below(5) - 2])
    else if (typeof value === 'string') parent[key] = this.#changeText(value)
    else if (typeof value === 'boolean') parent[key] = !value
    else this.#restructure(parent, key)
  }

  #changeText(text: string): string {
    if (this.below(2) === 0) return this.pick(STRINGS)
    const at = this.below(text.length + 1)
    return `${text.slice(0, at)}${this.pick(['', '0', 'A', '_', '='])}${text.slice(at + 1)}`
  }

  #restructure(parent: Container, key: string): void {
    const value = parent[key]
    if (Array.isArray(parent)) {
      parent.splice(Number(key), 1, ...new Array<unknown>(this.pick([0, 0, 2, 2, 70])).fill(value))
      return
    }
    Reflect.deleteProperty(parent, key)
    // In a map this renames the entry. An assignment would not create __proto__.
    const property = { value, enumerable: true, writable: true, configurable: true }
    if (this.below(2) === 0) Object.defineProperty(parent, this.pick(STRINGS), property)
  }

  #damage(bytes: Buffer): Buffer {
    // Headers come first, and decide how the rest is read.
    const at = this.below(Math.min(bytes.length, this.pick([32, Infinity])) + 1)
    const word = Buffer.from(Uint32Array.of(this.pick(WORDS)).buffer)
    const flip = (): Buffer =>
      bytes.fill((bytes[at] ?? 0) ^ (1 << this.below(8)), at, Math.min(at + 1, bytes.length))
    const overwrite = (start: number) => (): Buffer => {
      word.copy(bytes, start)
      return bytes
    }
    return this.pick([
      flip,
      flip,
      flip,
      overwrite(at),
      overwrite(at - (at % 4)),
      () => bytes.subarray(0, at),
      () => Buffer.concat([bytes.subarray(0, at), word, bytes.subarray(at + this.below(8))]),
    ])()
  }
}

/** Takes only the first entries of a list, so that a long one does not crowd out the other fields. */
function listPlaces(parent: Container): [parent: Container, key: string][] {
  const keys = Object.keys(parent).filter((key) => key !== '$case')
  return keys.slice(0, Array.isArray(parent) ? 12 : undefined).flatMap((key) => {
    const value = parent[key]
    const inner = typeof value === 'object' && value !== null ? listPlaces(value as Container) : []
    return [[parent, key] as [Container, string], ...inner]
  })
}

/** Protobuf cannot carry every change, such as a negative count. */
function retry<Result>(attempt: () => Result, left = 1000): Result {
  try {
    return attempt()
  } catch (error) {
    if (left === 0) throw error
    return retry(attempt, left - 1)
  }
}
