// Saves a local run's published models, their signed manifests, the public signing key and all Kubernetes objects.
import { createReadStream, existsSync } from 'node:fs'
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { withFileErrors } from '#lib/files/bounded.ts'
import { MODELS_DIR } from '#local/agent-pod.ts'
import { findPublishedFiles } from '#local/published-model.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { events, nodes, pods } from '#operator/kube/resources.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { toJson } from '../output/files.ts'
import type { LocalCampaign } from './local-campaign.ts'

const TYPES: readonly ResourceType<KubeObject>[] = [
  ...[federatedRounds, edgeModels, deviceProfiles],
  ...[nodes, pods, events],
]

/** Returns the names of the saved files. `root` is the campaign's state directory. */
export async function saveResults(campaign: LocalCampaign, root: string, out: string): Promise<string[]> {
  const saved = ['objects.yaml', 'signing-key.pem']
  await withFileErrors(out, 'write', async () => {
    await mkdir(out, { recursive: true })
    const listed = await Promise.all(TYPES.map((type) => campaign.client.listAll(type)))
    await writeFile(
      join(out, 'objects.yaml'),
      listed
        .flat()
        .map((object) => stringify(object))
        .join('---\n'),
    )
    await writeFile(join(out, 'signing-key.pem'), campaign.signingPublicKey)
    const [agent] = campaign.agents.keys()
    if (agent !== undefined)
      await copyModels(join(getDiskDir(join(root, 'devices'), agent), MODELS_DIR, 'models'), out, saved)
    await copyUnservedModels(campaign, join(root, 'hub'), out, saved)
    for (const { metadata, status } of await campaign.client.listAll(federatedRounds)) {
      await writeFile(join(out, `${metadata.name}.status.json`), toJson(status))
      saved.push(`${metadata.name}.status.json`)
    }
  })
  return saved
}

/** A container trainer's model often has no `serving`, so that only the hub has its versions. */
async function copyUnservedModels(
  { caches }: LocalCampaign,
  hub: string,
  out: string,
  saved: string[],
): Promise<void> {
  for (const { metadata, status } of caches.models.values()) {
    const { name, uid = '' } = metadata
    const version = Number(status?.latestVersion?.slice(1) ?? 0)
    // Version 1 is the user's own file.
    if (version < 2 || saved.includes(`${name}.manifest.json`)) continue
    const { model, format, manifest } = await findPublishedFiles(hub, uid, version)
    await writeFile(join(out, `${name}.${format}`), createReadStream(model))
    await writeFile(join(out, `${name}.manifest.json`), createReadStream(manifest))
    saved.push(`${name}.${format}`, `${name}.manifest.json`)
  }
}

/** Copies the verified models from an agent's disk: <namespace>/<name>/<version>/{manifest.json,model.<format>}. */
export async function copyModels(models: string, out: string, saved: string[]): Promise<void> {
  // An agent has no such directory until it receives a version, which it never does if the hub refuses the model.
  if (!existsSync(models)) return
  for (const namespace of await readdir(models)) {
    for (const name of await readdir(join(models, namespace))) {
      const dir = join(models, namespace, name)
      if (!existsSync(join(dir, 'current'))) continue
      const current = join(dir, await readFile(join(dir, 'current'), 'utf8'))
      const format = existsSync(join(current, 'model.safetensors')) ? 'safetensors' : 'onnx'
      await cp(join(current, `model.${format}`), join(out, `${name}.${format}`))
      await cp(join(current, 'manifest.json'), join(out, `${name}.manifest.json`))
      saved.push(`${name}.${format}`, `${name}.manifest.json`)
    }
  }
}
