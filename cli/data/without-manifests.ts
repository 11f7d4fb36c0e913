// Plans the inspection of a directory without manifests, with the manifests that `init` would propose.
import { basename, resolve } from 'node:path'
import { Dataset } from '#crds/device-profile/dataset.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { MAX_MANIFEST_BYTES } from '#crds/validation/read.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { findManifests } from '#local/folder/manifests.ts'
import {
  buildNodeDataset,
  getModelDataConfig,
} from '#operator/federated-round/training-pod/dataset-config.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readBounded } from '#util/files/bounded.ts'
import { formatRemarks } from '../init/decisions.ts'
import { proposeForMedia } from '../init/media/propose.ts'
import { findSets, guessMedium, isDirectory, rejectUnsupported } from '../init/media/sets.ts'
import { type Proposal, toDraft } from '../init/proposal.ts'
import { renderManifests } from '../init/render.ts'
import { describeLeftOut } from '../init/roles.ts'
import { guessTables } from './guess-tables.ts'
import type { Plan } from './plan.ts'

interface Found {
  readonly proposal: Proposal
  /** The directory of each node. */
  readonly dirs: readonly string[]
}

const NAME = 'samples'

/** Returns undefined if the directory has manifests, or has no data. */
export async function planWithoutManifests(
  path: string,
  device: string | undefined,
): Promise<Plan | undefined> {
  if (!isDirectory(path) || (await hasManifests(path))) return undefined
  const root = resolve(path)
  const found = await findMedia(root)
    .then(async (media) => {
      const data = media ?? (await guessTables(NAME, root))
      if (!data) rejectUnsupported(root)
      return data
    })
    .catch((error: unknown) => {
      throw new InvalidFolderError([
        `${path}: no manifests found, and none can be proposed: ${getErrorMessage(error)}`,
      ])
    })
  return found && toPlan(found, device)
}

/** Data sets often come with YAML and JSON files of their own. */
async function hasManifests(path: string): Promise<boolean> {
  const { place, files } = await findManifests(path).catch(() => ({ place: path, files: [] }))
  for (const file of files) {
    const bytes = await readBounded(file, MAX_MANIFEST_BYTES).catch(() => new Uint8Array())
    if (Buffer.from(bytes).includes('apiVersion')) return true
  }
  return place !== path
}

async function findMedia(root: string): Promise<Found | undefined> {
  const sets = (await findSets(root)).flatMap((set) => [
    set,
    ...(set.splits ?? []).filter(({ layout }) => layout.labels.type === set.layout.labels.type),
  ])
  const medium = sets[0] && (await guessMedium(sets[0]))
  const nodes = new Map(sets.map((set) => [set.dir, set]))
  return medium && { proposal: proposeForMedia(NAME, { nodes, medium }, {}), dirs: [...nodes.keys()] }
}

function toPlan({ proposal, dirs }: Found, device: string | undefined): Plan {
  const draft = toDraft(proposal)
  const described = Dataset.parse({ name: NAME, ...draft.dataset })
  const model = EdgeModelSpec.parse({
    source: { storageUri: 'configmap://unused/unused' },
    ...draft.model,
  })
  const dataset = buildNodeDataset({ ...described, hostPath: '/' }, getModelDataConfig(model))
  const targets = dirs
    .map((folder) => ({ device: basename(folder), folder, datasetName: NAME, dataset, model: undefined }))
    .filter((target) => target.device === (device ?? target.device))
  if (targets.length === 0)
    throw new InvalidFolderError([
      `--device ${device}: unknown device; expected one of ${dirs.map((dir) => basename(dir)).join(', ')}`,
    ])
  return {
    targets,
    notes: [
      'there are no manifests, so the labels are guessed and the samples are not checked against a model',
      ...(proposal.layout === undefined ? [] : [`layout: ${proposal.layout}`]),
      ...describeLeftOut(draft.decisions).map((text) => `left out ${text}`),
      ...formatRemarks(draft.decisions, 'note'),
      ...formatRemarks(draft.decisions, 'warning'),
    ],
    // A campaign needs a model.
    suggestion: [...renderManifests(NAME, proposal).values()].slice(0, 2).join('---\n'),
  }
}
