/*
 * Hubs and edge controllers with one injected bug each, which the oracle must detect. Preload as
 * `mutants.ts?mutant=<name>`. Loading fails if the line to replace no longer exists.
 */
import { registerHooks } from 'node:module'
import { CHANGES_SOURCES } from '#util/process/testing/bundles.ts'

export interface Mutant {
  /** Path suffix of the file to change. */
  readonly file: string
  readonly right: string
  readonly wrong: string
}

export const HUB_MUTANTS = {
  /** Acknowledges an update without persisting its record. */
  forgetful: {
    file: '/libraries/federation/coordinator/campaign/round.ts',
    right: `await writeRecord(join(this.uploadDirectory(record.participant), 'update.json'), record)`,
    wrong: '',
  },
  /** Merges one update twice, the second time under another name. */
  repetitive: {
    file: '/libraries/federation/coordinator/merging/merging.ts',
    right: '    updates,\n    kernels,',
    wrong: "updates: [{ ...updates[0], participant: '0' }, ...updates], kernels,",
  },
  /** Acknowledges a second, different update after accepting a participant's first update. */
  agreeable: {
    file: '/libraries/federation/coordinator/updates/validate-upload.ts',
    right: 'if (accepted.digest === digest) return true',
    wrong: 'return true',
  },
  /** Acknowledges updates that arrive after the merge. */
  hospitable: {
    file: '/libraries/federation/coordinator/placement.ts',
    right: 'if (round.isCollecting() || stillAcceptsUpdates(campaign, round)) return',
    wrong: 'return',
  },
} satisfies Record<string, Mutant>

export const CONTROLLER_MUTANTS = {
  /** Sums all of its updates, including those that the hub has already counted. */
  careless: {
    file: '/edge-agent/aggregator/delivery.ts',
    right: 'batch.commit.updates.filter(({ participant }) => wanted.has(participant))',
    wrong: 'batch.commit.updates',
  },
  /** Ignores uncommitted updates after a restart. Losing committed updates would only hang the round. */
  amnesiac: {
    file: '/libraries/federation/coordinator/campaign/round.ts',
    right: "await readRecord(join(directory, 'updates', name, 'update.json'), UpdateRecord)",
    wrong:
      "round.commit && (await readRecord(join(directory, 'updates', name, 'update.json'), UpdateRecord))",
  },
} satisfies Record<string, Mutant>

export const MUTANTS = { ...HUB_MUTANTS, ...CONTROLLER_MUTANTS }

export function mutantUrl(name: keyof typeof MUTANTS): URL {
  return new URL(`?${CHANGES_SOURCES}=${name}`, import.meta.url)
}

const name = new URL(import.meta.url).searchParams.get(CHANGES_SOURCES)
if (name !== null) {
  const { file, right, wrong }: Mutant = MUTANTS[name as keyof typeof MUTANTS]
  registerHooks({
    load: (url, context, nextLoad) => {
      const loaded = nextLoad(url, context)
      if (!url.endsWith(file)) return loaded
      const source = Buffer.from((loaded.source ?? '') as Uint8Array).toString()
      if (!source.includes(right)) throw new Error(`mutant ${name}: ${file} does not contain ${right}`)
      return { ...loaded, source: source.replace(right, wrong) }
    },
  })
}
