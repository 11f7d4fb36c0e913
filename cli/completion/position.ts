// Determines from the commands' own definitions what the last word of a command line is.
import type { Command, Option } from 'commander'

export interface Position {
  command: Command
  /** The arguments before the last word. */
  operands: string[]
  /** The values of the options so far, by attribute name. */
  values: Map<string, string[]>
  /** Set if the last word is this option's value. */
  option: Option | undefined
  /** What was typed of the value, and what precedes it in the word, such as `--output=`. */
  typed: string
  prefix: string
}

export function findPosition(program: Command, words: readonly string[]): Position {
  const position: Position = {
    command: program,
    operands: [],
    values: new Map(),
    option: undefined,
    typed: '',
    prefix: '',
  }
  for (const word of words.slice(0, -1)) advance(position, word)
  const last = words.at(-1) ?? ''
  const { option, value } = position.option ? {} : parseOption(position.command, last)
  if (value === undefined) return { ...position, typed: last }
  return { ...position, option, typed: value, prefix: last.slice(0, last.length - value.length) }
}

function advance(position: Position, word: string): void {
  const { command, operands, values } = position
  const { option, value } = position.option
    ? { option: position.option, value: word }
    : parseOption(command, word)
  position.option = option?.required && value === undefined ? option : undefined
  if (option && value !== undefined) values.getOrInsert(option.attributeName(), []).push(value)
  if (option || word.startsWith('-')) return
  const child = operands.length === 0 && command.commands.find((each) => each.name() === word)
  if (child) position.command = child
  else operands.push(word)
}

/** Accepts `--flag`, `--flag=value`, `-f`, `-fvalue` and `-f=value`. */
function parseOption({ options }: Command, word: string): { option?: Option; value?: string | undefined } {
  const [, long, longValue] = /^(--[^=]+)(?:=(.*))?$/.exec(word) ?? []
  const [, short, shortValue] = /^(-[^-])(?:=?(.*))$/.exec(word) ?? []
  const option = options.find((each) => (long ? each.long === long : short && each.short === short))
  if (!option) return {}
  return { option, value: long || word === short ? longValue : shortValue }
}
