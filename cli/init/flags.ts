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
  readonly set?: readonly string[]
  readonly model?: string
  readonly task?: Task
  readonly horizon?: number
  readonly test?: string
  readonly splitBy?: string
  readonly nodes?: number
  readonly epsilon?: number
  readonly draft?: boolean
}

const MAX_COUNT = 1000

export const parseCount = createCountParser(MAX_COUNT)

/** As in a FederatedRound. Importing its schema would slow the start of every command. */
const MAX_EPSILON = 100

export function parseEpsilon(text: string): number {
  if (Number(text) > 0 && Number(text) <= MAX_EPSILON) return Number(text)
  throw new InvalidArgumentError(`Expected a number above 0 and at most ${MAX_EPSILON}, such as 3.`)
}
