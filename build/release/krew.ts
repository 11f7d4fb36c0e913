// Writes the krew manifest of a release. It installs the archives for devices, which bring their own Node.js.
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { stringify } from 'yaml'
import { computeFileDigest, digestHex } from '#util/digest.ts'
import packageDescription from '../../package.json' with { type: 'json' }
import { run } from '../common/run.ts'
import type { Architecture } from '../images/platform.ts'

/** Krew requires the file to have the plugin's name. */
const MANIFEST = 'tributary.yaml'
const LICENSE = 'tributary/share/licenses/tributary.txt'
const BIN = 'bin/tributary'

const DESCRIPTION = `Shows what needs attention in a Tributary installation, explains root causes,
compares campaigns, serves a dashboard, and pushes, pulls and rolls out models.
`

const CAVEATS = `For shell completion, put this program into a directory on your PATH:
  kubectl tributary completion kubectl > kubectl_complete-tributary
  chmod +x kubectl_complete-tributary
`

/** Throws unless `url` is empty or an HTTP(S) address that a file name can be appended to. */
export function validateReleaseUrl(url: string): void {
  if (url === '' || /^https?:\/\/[^\s/?#@]+(\/[^\s?#]*)?$/.test(url)) return
  // The value may hold a password.
  const shown = url.replace(/\/\/.*@/, '//…@').replace(/\?.*/, '?…')
  throw new Error(
    `RELEASE_URL is "${shown}": expected the http(s) address of the directory that will hold the archives, without credentials or query`,
  )
}

/**
 * @param archives the path of each architecture's archive
 * @param url where the archives will be. If empty, the manifest installs only with `krew install --archive`.
 */
export async function writeKrewManifest(
  folder: string,
  archives: ReadonlyMap<Architecture, string>,
  url: string,
): Promise<string> {
  const platforms: object[] = []
  for (const [arch, archive] of archives) {
    await assertInstallable(archive)
    platforms.push({
      selector: { matchLabels: { os: 'linux', arch } },
      uri: url.replace(/([^/])$/, '$1/') + path.basename(archive),
      sha256: digestHex(await computeFileDigest(archive)),
      // Krew's index requires a file named LICENSE.
      files: [
        { from: LICENSE, to: 'LICENSE' },
        { from: 'tributary/*', to: '.' },
      ],
      bin: BIN,
    })
  }
  const { name, version, description: shortDescription } = packageDescription
  const spec = {
    version: `v${version}`,
    shortDescription,
    description: DESCRIPTION,
    caveats: CAVEATS,
    platforms,
  }
  const manifest = {
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name },
    spec,
  }
  const file = path.join(folder, MANIFEST)
  await writeFile(file, stringify(manifest, { lineWidth: 0 }))
  return file
}

/** Krew refuses an archive that has a link, or two dots in any name. */
async function assertInstallable(archive: string): Promise<void> {
  const entries = (await run('tar', ['--list', '--verbose', `--file=${archive}`])).trimEnd().split('\n')
  const refused = entries.find((entry) => !/^[-d]/.test(entry) || entry.includes('..'))
  if (refused !== undefined) throw new Error(`krew cannot unpack this entry of ${archive}: ${refused}`)
  const missing = [LICENSE, `tributary/${BIN}`].find(
    (file) => !entries.some((entry) => entry.endsWith(` ${file}`)),
  )
  if (missing !== undefined) throw new Error(`${archive} lacks ${missing}, which the krew manifest names`)
}
