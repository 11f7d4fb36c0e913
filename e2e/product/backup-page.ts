// Runs the command blocks of docs/guides/backup.md verbatim, so that the page cannot drift from what works.
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { binFolder, checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

/** The headings of the sections that contain commands. */
export const SECTIONS = [
  'Back up',
  'Restore',
  'Restore the volume',
  'Restore the objects',
  'Restore the Secrets',
  'Move the hub',
  'Replace a lost node',
  'Restore into a new cluster',
  'Adopt or discard earlier versions',
  'Skip lost versions',
] as const

/** The page's name for the archive. */
export const ARCHIVE = 'backup.tar.gz'

/** Lets the page's commands run unattended. `HELM_FLAGS` adds Helm flags that the page mentions only in prose. */
const PRELUDE = `PATH=$TOOLS:$PATH
tributary() {
  if [ "$1" = restore ]; then set -- "$@" --yes; fi
  "$NODE_PROGRAM" "$CLI_PROGRAM" "$@"
}
helm() { command helm "$@" \${HELM_FLAGS:-}; }`

type Section = (typeof SECTIONS)[number]

/** The `sh` blocks of the page, by heading. */
export async function readCommands(): Promise<Map<string, string>> {
  const page = await readFile(path.join(checkoutFolder, 'docs', 'guides', 'backup.md'), 'utf8')
  const sections = page.split(/^## /m).map((text): [string, string] => {
    const blocks = [...text.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block]) => block)
    return [text.slice(0, text.indexOf('\n')), blocks.join('')]
  })
  return new Map(sections.filter(([, commands]) => commands !== ''))
}

/** Runs one section in the backup directory. Throws if any command fails. */
export async function runSection(
  cluster: Cluster,
  directory: string,
  section: Section,
  variables: Readonly<Record<string, string>> = {},
): Promise<void> {
  const script = [PRELUDE, (await readCommands()).get(section)].join('\n')
  // Pass the script on stdin, so that an error names the section instead of quoting the script.
  await run('bash', ['--norc', '-eu', '-c', 'eval "$(cat)"', section], {
    input: script,
    cwd: directory,
    timeoutMs: 15 * 60_000,
    environment: {
      TOOLS: binFolder,
      KUBECONFIG: cluster.kubeconfig,
      NODE_PROGRAM: process.execPath,
      CLI_PROGRAM,
      ...variables,
    },
  })
}

/** Takes a backup as the page describes, and removes its directory after `use`. */
export async function withBackup<T>(cluster: Cluster, use: (directory: string) => Promise<T>): Promise<T> {
  const directory = await mkdtemp(path.join(tmpdir(), 'tributary-backup-'))
  try {
    await runSection(cluster, directory, 'Back up')
    return await use(directory)
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
