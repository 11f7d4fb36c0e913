// Lists the candidates for the last word of a command line. A failure gives no candidates and no message.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Command } from 'commander'
import type { Dependencies } from '../dependencies.ts'
import { print } from '../output/print.ts'
import type { NameSource } from './names.ts'
import { findPosition, type Position } from './position.ts'

type Candidate = readonly [value: string, description?: string]
type ListNames = (source: NameSource, position: Position) => Promise<Candidate[]>

/** Cobra's directives. */
const FILES = ':0'
const NO_FILES = ':4'

/** The shell blocks while we wait for the cluster. */
const TIMEOUT_MS = 5_000

/** Shells insert candidates without quoting them. */
const SAFE_WORD = /^[\w-][\w.:@/=+-]*$/
const PATH_PLACEHOLDER = /file|folder|path/

/** What the arguments of each top-level command name. The others take paths, or have choices. */
const OPERANDS = new Map<string, NameSource>([
  ['watch', 'rounds'],
  ['why', 'objects'],
  ...(['compare', 'export'] as const).map((name) => [name, 'campaigns'] as const),
  ...(['rollout', 'push', 'pull', 'versions'] as const).map((name) => [name, 'models'] as const),
])
const OPTION_VALUES = new Map<string, NameSource>([
  ['namespace', 'namespaces'],
  ['context', 'contexts'],
])

export async function completeAndExit(
  program: Command,
  words: string[],
  { environment }: Dependencies,
): Promise<never> {
  const listNames: ListNames = async (source, position) => {
    const names = await import('./names.ts')
    return Promise.race([names.listNames(source, position, environment['HOME']), sleep(TIMEOUT_MS, [])])
  }
  await print(await complete(program, words, listNames))
  // A request or a credential plugin may still be running.
  process.exit(0)
}

export async function complete(
  program: Command,
  words: readonly string[],
  listNames: ListNames,
): Promise<string> {
  const position = findPosition(program, words)
  const found = findCandidates(position)
  if (found === 'files') return `${FILES}\n`
  const candidates = typeof found === 'string' ? await listNames(found, position).catch(() => []) : found
  const { typed, prefix, operands, option } = position
  const lines = candidates
    .filter(
      ([value]) => value.startsWith(typed) && SAFE_WORD.test(value) && (option ?? !operands.includes(value)),
    )
    .map(([value, description]) => `${prefix}${value}${description ? `\t${description}` : ''}`)
  return [...lines, NO_FILES, ''].join('\n')
}

function findCandidates(position: Position): Candidate[] | NameSource | 'files' {
  const { command, option, typed } = position
  const help = command.createHelp()
  if (option) {
    const placeholder = option.flags.split('<')[1] ?? ''
    const fallback = PATH_PLACEHOLDER.test(placeholder) ? 'files' : []
    return (
      option.argChoices?.map((choice) => [choice]) ?? OPTION_VALUES.get(option.attributeName()) ?? fallback
    )
  }
  if (typed.startsWith('-'))
    return help
      .visibleOptions(command)
      .map(({ long, short, description }) => [long ?? short ?? '', description])
  if (command.commands.length > 0)
    return help.visibleCommands(command).map((child) => [child.name(), child.description()])
  return findOperandCandidates(position)
}

function findOperandCandidates({ command, operands }: Position): Candidate[] | NameSource | 'files' {
  const all = command.registeredArguments
  const argument = all[operands.length] ?? all.find(({ variadic }) => variadic)
  if (!argument) return []
  const top = command.parent?.parent ? command.parent : command
  const source = argument === all[0] ? OPERANDS.get(top.name()) : undefined
  return argument.argChoices?.map((choice) => [choice]) ?? source ?? 'files'
}
