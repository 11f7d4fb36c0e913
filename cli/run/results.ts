// Saves a local run's published models, their signed manifests, the public signing key and all Kubernetes objects.
import { createReadStream, existsSync } from 'node:fs'
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { stringify } from 'yaml'
import { describeQuantizedForm, extractTflite } from '#federation/artifact/tflite-form.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import { MODELS_DIR } from '#local/agent-pod.ts'
import { findPublishedFiles } from '#local/published-model.ts'
import { isWithheld } from '#local/withheld.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { events, nodes, pods } from '#operator/kube/resources.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import {
  campaignRecords,
  deviceProfiles,
  edgeModels,
  federatedRounds,
  type EdgeModelResource,
} from '#operator/runtime/custom-resources.ts'
import { hasEnded } from '#operator/runtime/views.ts'
import { toJson } from '../output/files.ts'
import type { LocalCampaign } from './local-campaign.ts'
import { listPublished, parseVersion } from './outcome.ts'

const KEY_FILE = 'signing-key.pem'
const MANIFEST_SUFFIX = '.manifest.json'
const RECORD_WAIT_MS = 10_000
const TYPES: readonly ResourceType<KubeObject>[] = [
  federatedRounds,
  edgeModels,
  deviceProfiles,
  campaignRecords,
  nodes,
  pods,
  events,
]

export interface SaveOptions {
  /** The campaign's state directory. */
  readonly root: string
  readonly out: string
  readonly isCompleted: boolean
}

/** Returns the lines that tell the user what `out` now contains. */
export async function saveResults(
  campaign: LocalCampaign,
  { root, out, isCompleted }: SaveOptions,
): Promise<string[]> {
  const saved = ['objects.yaml', KEY_FILE]
  const unrecorded = await waitForRecords(campaign)
  return await withFileErrors(out, 'write', async () => {
    await mkdir(out, { recursive: true })
    const listed = await Promise.all(TYPES.map((type) => campaign.client.listAll(type)))
    await writeFile(
      join(out, 'objects.yaml'),
      listed
        .flat()
        .map((object) => stringify(object))
        .join('---\n'),
    )
    const unchanged = listUnchanged(campaign)
    const [agent] = campaign.agents.keys()
    // Otherwise an agent may still have the untrained model, which must not replace an earlier run's result.
    if (agent !== undefined && isCompleted)
      await copyModels(
        join(getDiskDir(join(root, 'devices'), agent), MODELS_DIR, 'models'),
        out,
        saved,
        unchanged,
      )
    await copyUnservedModels(campaign, join(root, 'hub'), out, saved)
    const forms = await saveTfliteForms(out, saved)
    const earlier = await keepEarlierKeys(out, saved)
    await writeFile(join(out, KEY_FILE), campaign.signingPublicKey)
    for (const { metadata, status } of await campaign.client.listAll(federatedRounds)) {
      await writeFile(join(out, `${metadata.name}.status.json`), toJson(status))
      saved.push(`${metadata.name}.status.json`)
    }
    const unsaved = campaign.caches.models
      .list()
      .filter(({ metadata }) => !isCompleted || unchanged.includes(metadata.name))
      .filter(({ metadata }) => !saved.includes(`${metadata.name}${MANIFEST_SUFFIX}`))
      .map(
        ({ metadata }) =>
          `No model was saved for EdgeModel ${metadata.name}: no trained version was published.`,
      )
    return [`\nSaved to ${out}: ${saved.join(', ')}`, ...forms, ...unsaved, ...unrecorded, ...earlier]
  })
}

/** Names the models whose agents still have the user's own file, because the result was withheld. */
function listUnchanged({ caches }: LocalCampaign): string[] {
  const names = caches.campaigns.list(isWithheld).map(({ spec }) => spec.modelRef?.name)
  return caches.models
    .list((model) => names.includes(model.metadata.name) && getLatestVersion(caches, model) < 2)
    .map(({ metadata }) => metadata.name)
}

/** The operator finishes a record just after its campaign. Returns a line for each that it did not finish in time. */
async function waitForRecords({ caches }: LocalCampaign): Promise<string[]> {
  const listPending = () => caches.campaigns.list((round) => hasEnded(round) && !round.status?.record)
  const deadline = AbortSignal.timeout(RECORD_WAIT_MS)
  while (listPending().length > 0 && !deadline.aborted) await sleep(50)
  return listPending().map(
    ({ metadata }) => `The CampaignRecord of ${metadata.name} is missing or incomplete.`,
  )
}

/** Writes NAME.tflite beside each saved NAME.onnx that has this form. Returns a line for each quantized form. */
async function saveTfliteForms(out: string, saved: string[]): Promise<string[]> {
  const lines: string[] = []
  for (const file of saved.filter((each) => each.endsWith('.onnx'))) {
    const onnx = await readFile(join(out, file))
    lines.push(...describeQuantizedForm(onnx, file))
    const tflite = extractTflite(onnx)
    if (!tflite) continue
    const name = `${basename(file, '.onnx')}.tflite`
    await writeFile(join(out, name), tflite)
    saved.push(name)
  }
  return lines
}

/**
 * Each run has its own signing key. Copies the previous one beside each model in `out` that this run has not replaced,
 * and returns a line about that model.
 */
export async function keepEarlierKeys(out: string, saved: readonly string[]): Promise<string[]> {
  const files = await readdir(out)
  const lines: string[] = []
  for (const manifest of files.filter((file) => file.endsWith(MANIFEST_SUFFIX))) {
    const name = basename(manifest, MANIFEST_SUFFIX)
    const key = join(out, `${name}.${KEY_FILE}`)
    const model = [`${name}.onnx`, `${name}.safetensors`].find((file) => files.includes(file))
    if (saved.includes(manifest)) await rm(key, { force: true })
    else if (model !== undefined) {
      if (!existsSync(key) && files.includes(KEY_FILE)) await cp(join(out, KEY_FILE), key)
      const hint = existsSync(key) ? `; verify it with ${key}` : ''
      lines.push(`${join(out, model)} is from an earlier run${hint}`)
    }
  }
  return lines
}

/** A campaign's status may show its version before the EdgeModel's does. Rolled-back versions do not count. */
export function getLatestVersion({ campaigns }: LocalCampaign['caches'], model: EdgeModelResource): number {
  return Math.max(parseVersion(model.status?.latestVersion), ...listPublished(model, campaigns.list()))
}

/** A container trainer's model often has no `serving`, so that only the hub has its versions. */
async function copyUnservedModels(
  { caches }: LocalCampaign,
  hub: string,
  out: string,
  saved: string[],
): Promise<void> {
  for (const edgeModel of caches.models.values()) {
    const { name, uid = '' } = edgeModel.metadata
    const version = getLatestVersion(caches, edgeModel)
    // Version 1 is the user's own file.
    if (version < 2 || saved.includes(`${name}.manifest.json`)) continue
    const { model, format, manifest } = await findPublishedFiles(hub, uid, version)
    await writeFile(join(out, `${name}.${format}`), createReadStream(model))
    await writeFile(join(out, `${name}.manifest.json`), createReadStream(manifest))
    saved.push(`${name}.${format}`, `${name}.manifest.json`)
  }
}

/** Copies the verified models from an agent's disk: <namespace>/<name>/<version>/{manifest.json,model.<format>}. */
export async function copyModels(
  models: string,
  out: string,
  saved: string[],
  omitted: readonly string[] = [],
): Promise<void> {
  // An agent has no such directory until it receives a version, which it never does if the hub refuses the model.
  if (!existsSync(models)) return
  for (const namespace of await readdir(models)) {
    for (const name of await readdir(join(models, namespace))) {
      const dir = join(models, namespace, name)
      if (omitted.includes(name) || !existsSync(join(dir, 'current'))) continue
      const current = join(dir, await readFile(join(dir, 'current'), 'utf8'))
      const format = existsSync(join(current, 'model.safetensors')) ? 'safetensors' : 'onnx'
      await cp(join(current, `model.${format}`), join(out, `${name}.${format}`))
      await cp(join(current, 'manifest.json'), join(out, `${name}.manifest.json`))
      saved.push(`${name}.${format}`, `${name}.manifest.json`)
    }
  }
}
