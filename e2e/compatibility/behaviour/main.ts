// Runs the corpus's test cases with the previous release, and records the outcomes.
//   node e2e/compatibility/behaviour/main.ts [--new] [kind...]   (default: all kinds of case)
// `--new` runs only the unrecorded cases.
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { parseArgs } from 'node:util'

import { LAST_RELEASE, ensureSources } from '../release.ts'
import { Observer } from './observe/corpus.ts'
import { KINDS, type Outcomes, readOutcomes, recordingPath } from './outcome.ts'

const { positionals: named, values: flags } = parseArgs({
  allowPositionals: true,
  options: { new: { type: 'boolean' } },
})
const kinds = KINDS.filter((kind) => named.includes(kind))
if (kinds.length < named.length)
  throw new Error(`expected some of ${KINDS.join(', ')}; got ${named.join(', ')}`)

await using observer = new Observer(await ensureSources(LAST_RELEASE))
for (const kind of kinds.length > 0 ? kinds : KINDS) {
  const known = flags.new ? await readOutcomes(kind) : {}
  const outcomes = await observer.observe(kind, known)
  const path = recordingPath(kind)
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, formatOutcomes(outcomes))
  printRejected(kind, outcomes, known)
}

/** Lists rejected cases for review, because a case that is rejected by mistake tests nothing. */
function printRejected(heading: string, outcomes: Outcomes, known: Outcomes): void {
  for (const [name, outcome] of Object.entries(outcomes)) {
    if (outcome.accepted || name in known) continue
    const reason = (outcome.why ?? '').replaceAll(/\s+/g, ' ').slice(0, 200)
    process.stderr.write(`${heading}: "${name}" is rejected: ${reason}\n`)
  }
}

/** Writes one line per case, so that a diff shows which cases changed. */
function formatOutcomes(outcomes: Outcomes): string {
  const lines = Object.entries(outcomes).map(
    ([name, outcome]) =>
      `  ${JSON.stringify(name)}: ${JSON.stringify(outcome.accepted ? outcome : { accepted: false })}`,
  )
  return `{\n${lines.join(',\n')}\n}\n`
}
