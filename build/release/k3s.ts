// Builds the bundles that install Tributary on K3s without a registry. Each is unpacked in K3s' data directory, from
// which K3s imports images and applies manifests.
import { createWriteStream } from 'node:fs'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { pipeline } from 'node:stream/promises'
import { pack } from 'tar-stream'
import { stringify } from 'yaml'
import packageDescription from '../../package.json' with { type: 'json' }
import { imageArchive } from '../images/build.ts'
import type { Architecture } from '../images/platform.ts'

export interface K3sBundleSettings {
  readonly folder: string
  readonly architecture: Architecture
  /** Path of the packed chart. */
  readonly chart: string
  /** Modification time of the bundled files. K3s may skip old files, so the guides reset the time with `tar -m`. */
  readonly mtime: Date
}

export function getK3sBundleName(role: string, architecture: Architecture): string {
  return `k3s-${role}-${packageDescription.version}-${architecture}.tar`
}

export function buildHelmChartManifest(chart: Buffer): string {
  const manifest = {
    apiVersion: 'helm.cattle.io/v1',
    kind: 'HelmChart',
    metadata: { name: 'tributary', namespace: 'kube-system' },
    spec: {
      targetNamespace: 'tributary-system',
      // A Namespace in this file would be deleted with the add-on, together with the keys and the hub's volume.
      createNamespace: true,
      // By default, K3s uninstalls a release whose upgrade failed, which would stop every agent.
      failurePolicy: 'abort',
      chartContent: chart.toString('base64'),
    },
  }
  const note = '# An upgrade replaces this file. Put your values into a HelmChartConfig of the same name.\n'
  return note + stringify(manifest, { lineWidth: 0 })
}

/** The images must already be built. */
export async function writeK3sBundles(settings: K3sBundleSettings): Promise<void> {
  const { folder, architecture, chart, mtime } = settings
  // K3s imports every archive at each start. These names have no version, so that an upgrade replaces the old files.
  const bundles = {
    server: {
      'agent/images/tributary-operator.tar': await readFile(imageArchive('operator', architecture)),
      'server/manifests/tributary.yaml': buildHelmChartManifest(await readFile(chart)),
    },
    edge: {
      'agent/images/tributary-edge-agent.tar': await readFile(imageArchive('edge-agent', architecture)),
    },
  }
  for (const [role, files] of Object.entries(bundles)) {
    const archive = pack()
    // There are no entries for directories, because those would change the modes of K3s' own directories.
    for (const [name, content] of Object.entries(files)) archive.entry({ name, mode: 0o644, mtime }, content)
    archive.finalize()
    await pipeline(archive, createWriteStream(path.join(folder, getK3sBundleName(role, architecture))))
  }
}
