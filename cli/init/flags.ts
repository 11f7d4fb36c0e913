// The flags of `init`, which a question on the terminal can also answer.
import { InvalidArgumentError } from 'commander'
import { createCountParser } from '../count-parser.ts'
import type { Task } from './proposal.ts'

export interface InitFlags {
  readonly data: readonly string[]
  readonly sheet?: string | undefined
  readonly label?: string
  readonly ignore?: readonly string[]
  readonly group?: string
  readonly category?: readonly string[]
  readonly number?: readonly string[]
  readonly window?: number
  readonly set?: readonly string[]
  readonly model?: string
  readonly task?: Task
  readonly horizon?: number
  readonly test?: string
  readonly splitBy?: string
  readonly nodes?: number
  readonly epsilon?: number
  readonly draft?: boolean
  readonly events?: string
  /** In seconds, like `listen`. */
  readonly within?: number
  readonly listen?: number
  readonly rebirth?: boolean
  readonly browse?: string
  readonly security?: (typeof SECURITY_MODES)[number]
  readonly secret?: string
}

export interface FlowerFlags extends Partial<Pick<InitFlags, 'data' | 'test'>> {
  readonly flower: string
  readonly allowTrainer?: boolean
  readonly metric?: readonly string[]
  /** In seconds. */
  readonly timeout?: number
}

export const DEFAULT_DRY_RUN_SECONDS = 600
export const SECURITY_MODES = ['SignAndEncrypt', 'Sign', 'None'] as const
export const DEFAULT_LISTEN_SECONDS = 30

const MAX_COUNT = 1000

export const parseCount = createCountParser(MAX_COUNT)

/** As in a FederatedRound. Importing its schema would slow the start of every command. */
const MAX_EPSILON = 100

export function parseEpsilon(text: string): number {
  if (Number(text) > 0 && Number(text) <= MAX_EPSILON) return Number(text)
  throw new InvalidArgumentError(`Expected a number above 0 and at most ${MAX_EPSILON}, such as 3.`)
}
