// Records the releases' outcomes for the corpus: `node e2e/compatibility/behaviour/main.ts [commit...] [kind...]`.
// The default is all releases and all kinds.
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'

import { RELEASES, ensureSources } from '../release.ts'
import { Observer } from './observe/corpus.ts'
import { KINDS, type Outcomes, recordingPath } from './outcome.ts'

const named = process.argv.slice(2)
const releases = RELEASES.filter((release) => named.includes(release))
const kinds = KINDS.filter((kind) => named.includes(kind))
if (releases.length + kinds.length < named.length)
  throw new Error(`expected some of ${[...RELEASES, ...KINDS].join(', ')}; got ${named.join(', ')}`)

for (const release of releases.length > 0 ? releases : RELEASES) {
  await using observer = new Observer(await ensureSources(release))
  for (const kind of kinds.length > 0 ? kinds : KINDS) {
    const outcomes = await observer.observe(kind)
    const path = recordingPath(release, kind)
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, formatOutcomes(outcomes))
    printRejected(`${release} ${kind}`, outcomes)
  }
}

/** Lists rejected cases for review, because a case that is rejected by mistake tests nothing. */
function printRejected(heading: string, outcomes: Outcomes): void {
  for (const [name, outcome] of Object.entries(outcomes)) {
    if (outcome.accepted) continue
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
