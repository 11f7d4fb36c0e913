// Reads the list of a folder's own programs, such as a replay of readings or an application.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import * as z from 'zod'
import { getErrorMessage } from '#util/errors.ts'
import { readBounded } from '#util/files/bounded.ts'
import { InvalidFolderError } from './errors.ts'
import { escapeControlChars } from './escape.ts'
import { RUN_FILE } from './manifests.ts'

const MAX_BYTES = 65_536
const MAX_PROGRAMS = 16
const NAME = 'expected a name of at most 63 lowercase letters, digits and -'
const COMMAND = 'expected the program and its arguments, such as [python, app.py]'
const LIST = `expected a list of 1 to ${MAX_PROGRAMS} programs, each with name and command`

const Program = z.strictObject({
  name: z.string(NAME).regex(/^[a-z0-9][-a-z0-9]{0,62}$/, NAME),
  command: z
    .array(z.string('expected a string; put it in quotes'), COMMAND)
    .refine(([program]) => !!program, COMMAND),
})
export type Program = z.output<typeof Program>

const RunFile = z.strictObject({
  programs: z
    .array(Program, LIST)
    .min(1, LIST)
    .max(MAX_PROGRAMS, LIST)
    .refine((all) => new Set(all.map(({ name }) => name)).size === all.length, 'expected unique names'),
})

/** Returns none if the folder has no such file. Throws InvalidFolderError or FileError. */
export async function readPrograms(folder: string): Promise<Program[]> {
  const file = join(folder, RUN_FILE)
  if (!existsSync(file)) return []
  const text = Buffer.from(await readBounded(file, MAX_BYTES)).toString('utf8')
  const toError = (lines: readonly string[]) =>
    new InvalidFolderError(lines.map((line) => escapeControlChars(`${file}: ${line}`)))
  let content: unknown
  try {
    content = parse(text, { logLevel: 'error' })
  } catch (error) {
    // eslint-disable-next-line tributary/no-message-parsing -- the YAML parser appends an excerpt
    throw toError([getErrorMessage(error).replace(/:?\n.*/s, '')])
  }
  const { data, error } = RunFile.safeParse(content ?? {}, { reportInput: true })
  if (error) throw toError(error.issues.flatMap(formatIssue))
  return data.programs
}

function formatIssue(issue: z.core.$ZodIssue): string[] {
  const { path, input, message } = issue
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map((key) => `unknown field "${[...path, key].join('.')}"; remove it`)
  const value = input === undefined ? 'missing' : JSON.stringify(input).slice(0, 80)
  return [`${path.join('.') || 'the file'} is ${value}; ${path.length > 0 ? message : 'expected programs'}`]
}
