// The flags of `init`, which a question on the terminal can also answer.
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
  readonly draft?: boolean
}

const MAX_COUNT = 1000

export const parseCount = createCountParser(MAX_COUNT)

/** The value of `--group` for rows that belong to no subjects. */
export const NO_GROUP = 'none'
