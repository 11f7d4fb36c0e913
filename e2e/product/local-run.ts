// Runs the e2e campaign with `tributary run` instead of a cluster, using the edge nodes' names and data.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseAllDocuments } from 'yaml'
import { writeExample } from '#cli/new/new.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { run } from '#build/common/run.ts'
import { EXAMPLE, withSpec } from './campaign-namespace.ts'
import { readManifest } from './example.ts'
import { edgeNodes } from './install.ts'
import { useOwnModel } from './own-model.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

/** Returns the digest of the published model. `spec` is as for startCampaign. */
export async function runLocally(cluster: Cluster, spec: Record<string, unknown>): Promise<string> {
  const folder = await mkdtemp(path.join(tmpdir(), 'tributary-same-'))
  try {
    const campaign = path.join(folder, 'campaign')
    await writeExample({ example: EXAMPLE, folder: campaign, devices: edgeNodes(cluster), seed: 1 })
    await useOwnModel(campaign)
    const round = withSpec(await readManifest(EXAMPLE, 'federated-round'), spec)
    await writeFile(path.join(campaign, 'manifests/federated-round.yaml'), JSON.stringify(round))
    const out = path.join(folder, 'out')
    await run(process.execPath, [CLI_PROGRAM, 'run', campaign, `--out=${out}`, '--skip-alone'], {
      timeoutMs: 10 * 60_000,
    })
    return findPublishedDigest(await readFile(path.join(out, 'objects.yaml'), 'utf8'))
  } finally {
    await rm(folder, { recursive: true })
  }
}

interface Published {
  kind: string
  status?: { versions?: { digest: string }[] }
}

function findPublishedDigest(objects: string): string {
  const model = parseAllDocuments(objects)
    .map((document) => document.toJS() as Published)
    .find(({ kind }) => kind === 'EdgeModel')
  return model?.status?.versions?.[0]?.digest ?? 'no version was published'
}
