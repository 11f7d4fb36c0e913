// Reads the examples of a page in docs/guides, and compares the output that it shows with real output.
import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parse } from 'yaml'
import { binFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

/** The edge nodes of the cluster tutorial. */
export const OWN_NODES = ['pi-1', 'pi-2']

export interface Block {
  readonly language: string
  readonly text: string
}

export interface Command {
  readonly command: string
  /** The lines that a `console` block shows below the command. */
  readonly shown: readonly string[]
}

export interface Manifest {
  readonly metadata: { readonly name: string }
  readonly spec: object
}

export const readBlocks = (guide: string): Block[] =>
  parseBlocks(readFileSync(new URL(`../../docs/guides/${guide}.md`, import.meta.url), 'utf8'))

/** Removes the indentation that blocks have inside a list. */
export function parseBlocks(page: string): Block[] {
  return [...page.matchAll(/^( *)```(\w*)\n(.*?)^\1```$/gms)].map(
    ([, indent = '', language = '', text = '']) => ({
      language,
      text: text.replaceAll(new RegExp(`^${indent}`, 'gm'), '').trimEnd(),
    }),
  )
}

export function readCommands(guide: string): Command[] {
  return readBlocks(guide).flatMap(({ language, text }): Command[] => {
    if (language === 'sh') return text.split(/(?<!\\)\n/).map((command) => ({ command, shown: [] }))
    if (language !== 'console') return []
    const [command = '', ...shown] = text.replace(/^\$ /, '').split('\n')
    return [{ command, shown }]
  })
}

export function findCommand(guide: string, start: string): Command {
  const found = readCommands(guide).find(({ command }) => command.startsWith(start))
  if (!found) throw new Error(`docs/guides/${guide}.md has no command that starts with ${start}`)
  return found
}

/** Returns the standard output, and throws if the command fails. */
export function runCommand(command: string, cwd: string, kubeconfig = '/dev/null'): Promise<string> {
  const script = `PATH=$TOOLS:$PATH; tributary() { "$NODE" "$CLI_PROGRAM" "$@"; }\n${command}`
  const environment = {
    TOOLS: binFolder,
    NODE: process.execPath,
    CLI_PROGRAM,
    KUBECONFIG: kubeconfig,
    no_proxy: '*',
  }
  return run('bash', ['--norc', '-o', 'pipefail', '-euc', script], { cwd, environment, timeoutMs: 600_000 })
}

/** Merges each YAML block of the privacy guide into `base`. A block without a name extends the one before it. */
export function readPrivacyCampaigns(base: string): Manifest[] {
  const original = parse(base) as Manifest
  const campaigns: Manifest[] = []
  for (const { text } of readBlocks('privacy').filter(({ language }) => language === 'yaml')) {
    const snippet = parse(text) as Partial<Manifest>
    campaigns.push(merge(snippet.metadata ? original : campaigns.pop(), snippet) as Manifest)
  }
  return campaigns
}

function merge(base: unknown, patch: unknown): unknown {
  if (!isMap(base) || !isMap(patch)) return patch
  const merged = Object.entries(patch).map(([key, value]) => [key, merge(base[key], value)] as const)
  return { ...base, ...Object.fromEntries(merged) }
}

const isMap = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Returns the shown lines that `output` lacks. Figures, IDs, ages and column widths may differ, and `…` stands for any text. */
export function listMissingLines(shown: readonly string[], output: string): string[] {
  const mask = (text: string): string =>
    text.replaceAll(/\b[\da-f]{8,}\b|\(\d+[smhd]\w*\)|\d[\d.]*/g, '0').replaceAll(/\s+/g, ' ')
  const masked = mask(output)
  return shown.filter((line) => !line.split('…').every((part) => masked.includes(mask(part).trim())))
}

/** Writes a CSV file for each node, in place of the user's own data in the cluster tutorial. The label is `state`. */
export async function writeOwnTables(folder: string): Promise<void> {
  for (const [index, node] of OWN_NODES.entries()) {
    const speeds = Array.from({ length: 300 }, (_, row) => (row * 37 + index * 11) % 101)
    const rows = speeds.map((speed, row) => `${speed},${(row * 53) % 17},${speed < 30 ? 'jammed' : 'free'}\n`)
    await writeFile(join(folder, `${node}.csv`), ['speed,trucks,state\n', ...rows].join(''))
  }
}
