// Reads the data as the nodes would under a proposal, before anything is written into the campaign folder.
import { existsSync, mkdtempDisposableSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { parseConfigMapUri } from '#crds/edge-model/edge-model.ts'
import { MAX_MANIFEST_BYTES } from '#crds/validation/read.ts'
import { combineManifests, type FolderManifests } from '#local/folder/campaign-folder.ts'
import { validateFile } from '#local/folder/manifests.ts'
import { blocksRun, type StartFinding } from '#start-check/finding.ts'
import type { Judgment } from '#start-check/judge-data.ts'
import { checkFolder } from '../check/folder.ts'
import type { Prepared } from './prepared.ts'
import { extend, type Proposal, toDraft } from './proposal.ts'
import { writeFolder } from './write-folder.ts'

export interface Campaign {
  readonly manifests: readonly { path: string; content: string }[]
  readonly model: Uint8Array
}

export const isError = (finding: StartFinding): boolean => blocksRun(finding) || finding.nodes !== undefined

/** Returns the proposal, completed with the nodes' own counts, and the findings. These name the paths in `folder`. */
export async function tryProposal(
  folder: string,
  { proposal: proposed, entries, isPartial }: Prepared,
  complete: (proposal: Proposal, isCertain: boolean) => Proposal,
  describe: (proposal: Proposal) => Campaign,
): Promise<{ proposal: Proposal; findings: StartFinding[] }> {
  // The parts of a split table are no files yet, and the readers need a node's files in one directory. That directory
  // is on the folder's file system, so that it needs no copies where the folder gets hard links.
  using scratch = mkdtempDisposableSync(join(findExisting(resolve(folder)), 'tributary-init-'))
  await writeFolder(scratch.path, entries, () => undefined)
  const inScratch = new RegExp(`${RegExp.escape(scratch.path)}(/\\w+)?`, 'g')
  const restore = (text: string): string =>
    text.replaceAll(inScratch, (path) => join(folder, path.slice(scratch.path.length)))
  const { dataset, sensor, events } = toDraft(proposed)
  // Use the quick check for large tables and media files, because a full read takes much time and memory.
  const isQuick = isPartial === true || dataset.labels !== undefined
  const check = async (proposal: Proposal) => {
    const manifests = toManifests(folder, describe(proposal))
    let judgment: Judgment = { samples: new Map(), groups: new Map(), signs: [] }
    // The time does not matter, because the manifests have no schedule.
    const { findings } = await checkFolder(scratch.path, 0, {
      manifests,
      isQuick,
      withoutData: sensor && 'nothing is collected yet',
      onJudged: (found) => (judgment = found),
    })
    return {
      ...judgment,
      manifests,
      findings: findings.map((each) => ({ ...each, message: restore(each.message) })),
    }
  }
  const first = await check(complete(proposed, false))
  const rows = recount(proposed.rows, first.samples)
  const groups = proposed.groups && recount(proposed.groups, first.groups)
  const isCertain = first.samples.size > 0 && !first.signs.some(({ doubtsCount }) => doubtsCount)
  const report = events && !sensor ? await import('./events/report.ts') : undefined
  // The findings say what is invalid.
  const matches = await report?.reportMatches(scratch.path, first.manifests).catch(() => [])
  const proposal = extend(complete({ ...proposed, rows, groups }, isCertain), () => matches ?? [])
  // The counts can resolve an error, for example by lowering survey.minSamples.
  const { findings } = first.findings.some(isError) ? await check(proposal) : first
  return { proposal, findings }
}

const findExisting = (path: string): string => (existsSync(path) ? path : findExisting(dirname(path)))

const recount = (estimated: Proposal['rows'], read: Proposal['rows']): Proposal['rows'] =>
  new Map([...estimated].map(([node, count]) => [node, read.get(node) ?? count]))

/** Returns the objects that `kubectl apply -k` would create. Throws InvalidFolderError. */
function toManifests(folder: string, { manifests, model }: Campaign): FolderManifests {
  const large = manifests.find(({ content }) => Buffer.byteLength(content) > MAX_MANIFEST_BYTES)
  if (large)
    throw new Error(`${large.path} would exceed ${MAX_MANIFEST_BYTES} bytes; leave out columns with --ignore`)
  const files = manifests.map(({ path, content }) => validateFile(join(folder, path), Buffer.from(content)))
  const combined = combineManifests(folder, files)
  const { name, key = '' } = parseConfigMapUri(combined.found.models[0]?.spec.source?.storageUri ?? '') ?? {}
  const binaryData = { [key]: Buffer.from(model).toString('base64') }
  return { ...combined, others: [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, binaryData }] }
}
